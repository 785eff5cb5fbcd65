import { register } from "@prometheus-io/client";
import { clusterMetrics } from "@rollcall/management";
import { rollcall } from "./rollcall.ts";

/** Both nodes have metrics. */
export const candidate = rollcall({ equip: (system) => void clusterMetrics(system, { registry: register }) });

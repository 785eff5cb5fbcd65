import { describe } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { kubernetesRegistry } from "./registry.ts";
import { findKubernetes } from "./support/real-server.ts";

const programs = await findServer("kubernetes", findKubernetes);

if (programs) faultMatrix(kubernetesRegistry(programs));
else describe.skip("kubernetes, when something fails", () => {});

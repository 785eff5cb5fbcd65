import { type Announcer, type DefinedDiscovery, defineDiscovery, formatEndpoint } from "@rollcall/core";
import { mdnsDiscovery } from "@rollcall/mdns";
import { staticDiscovery } from "@rollcall/static";
import { REGISTRIES } from "../registry/registries.js";
import type { DiscoveryPlan } from "./discovery-plan.js";
import { addLine, removeLine } from "./endpoint-file.js";

/** Short, because nodes change the file atomically: there is no half-written text to wait for. Milliseconds. */
const SETTLE_MS = 20;

/** The discovery of a node process, which also announces the node. */
export async function openDiscovery(plan: DiscoveryPlan): Promise<DefinedDiscovery & Announcer> {
  if (plan.mechanism === "file") return sharedFile(plan.file);
  if (plan.mechanism !== "mdns") return REGISTRIES[plan.mechanism].open(plan.url, plan.service);
  return mdnsDiscovery({ service: plan.service, interfaces: [plan.interface], port: plan.port });
}

/** A watched file to which each node adds its own address. */
function sharedFile(file: string): DefinedDiscovery & Announcer {
  const watched = staticDiscovery({ file, format: "lines", settleMs: SETTLE_MS });
  return defineDiscovery({
    // The source checks its own watch.
    checkMs: Infinity,
    name: watched.name,
    subscribe: (request) => watched.subscribe(request),
    async announce(self) {
      const line = formatEndpoint(self);
      await addLine(file, line);
      return { withdraw: () => removeLine(file, line) };
    },
    dispose: () => watched[Symbol.asyncDispose](),
  });
}

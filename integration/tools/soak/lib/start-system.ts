import { ClusterSystem, type Configure, keepMajority } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { readSetup } from "../../../harness/processes/parent.ts";
import type { ServiceSetup } from "./protocol.ts";

/** Starts the node of a program, with the {@link ServiceSetup} of its parent. */
export function startSystem(configure?: Configure): Promise<ClusterSystem> {
  const setup = readSetup<ServiceSetup>();
  return ClusterSystem.start("soak", (settings) => {
    settings.node.host = setup.host;
    settings.insecure = true; // in a network of the test's own
    settings.discovery = inMemoryDiscovery(setup.contacts);
    settings.announce = false;
    settings.downing = keepMajority();
    settings.formation.minimumMembers = setup.formationOf;
    settings.onDown.delayMs = 0;
    return configure?.(settings);
  });
}

import { describe } from "vitest";
import { credentials } from "./faults/credentials.ts";
import { largeListing, load } from "./faults/load.ts";
import { networks } from "./faults/networks.ts";
import { outages } from "./faults/outages.ts";
import { processes } from "./faults/processes.ts";
import { silence } from "./faults/silence.ts";
import type { Registry } from "./registry.ts";

/** Some tests wait for half a minute, on a busy machine. */
const LIMIT_MS = 300_000;

/**
 * The tests of every adapter for failures of its registry, the network or its own process, with a real server. No
 * error may remove an instance. Listings have to be right within a limit after the recovery. There may be no hangs,
 * busy loops or leaked secrets, and processes have to end when asked and not before. Each test has its own server, so
 * that they can run concurrently.
 */
export function faultMatrix(registry: Registry): void {
  describe(`${registry.name}, when something fails`, { concurrent: true, timeout: LIMIT_MS }, () => {
    // The longest tests start first.
    outages(registry);
    load(registry);
    silence(registry);
    networks(registry);
    processes(registry);
    credentials(registry);
    largeListing(registry);
  });
}

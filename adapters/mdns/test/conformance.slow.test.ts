import { discoveryConformance } from "@rollcall/conformance";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.js";
import { mdnsDiscovery } from "../src/index.js";
import { fastClock } from "./support/fast-clock.js";
import { freeUdpPort, RawResponder } from "./support/raw-responder.js";

const port = await freeUdpPort();
const TIMES = 5;
const shared = Object.freeze({
  port,
  interfaces: ["127.0.0.1"],
  clock: fastClock(TIMES),
  hostTtlMs: 2000,
  serviceTtlMs: 10_000,
  // A busy machine does not run faster because the clock does.
  firstListingMs: 2500,
  settleMs: 400,
});
let places = 0;

discoveryConformance(runner, {
  name: "mdns on loopback",
  has: ["idle", "options", "readiness", "replacement", "removals"],
  quietMs: 3500 / TIMES, // two renewals, at 80 % of hostTtlMs, and the second announcement
  releaseMs: 500,
  lookupTimeoutMs: 3000 / TIMES,
  without: {
    takeover: "each announcement has its own name, and a record does not tell its age",
    door: "there is no server",
    wipe: "there is no server",
    credentials: "there is no server",
    unavailability: "there is no server that could be away; interfaces that go are tested with simulated and real ones",
    stall: "there is no server that could stop answering, and an instance without answers is not listed",
  },
  async open() {
    const service = `c${++places}`;
    const others = new RawResponder(service, port);
    const responders = [others];
    return {
      create: (pass) => mdnsDiscovery(pass({ ...shared, service })),
      createUnknown: (pass) => mdnsDiscovery(pass({ ...shared, service: `u${places}` })),
      add: (instance) => others.add(instance),
      addToOtherService(instance, rename) {
        const responder = new RawResponder(rename(service), port);
        responders.push(responder);
        return responder.add(instance);
      },
      remove: (instance) => others.remove(instance),
      addMalformed: () => others.add({ host: "10.77.99.99", port: 0 }, "malformed"),
      addDuplicate: ({ host, port: samePort }) => others.add({ host, port: samePort }, "duplicate"),
      reorder: () => others.reverse(),
      forget: (instance) => others.forget(instance),
      async dispose() {
        for (const responder of responders) await responder.close();
      },
    };
  },
});

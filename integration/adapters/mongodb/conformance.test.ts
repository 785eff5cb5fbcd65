import { discoveryConformance, faultProxy } from "@rollcall/conformance";
import { mongodbDiscovery } from "@rollcall/mongodb";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { MongodbServer, ROOT } from "../../harness/servers/mongodb.ts";
import { MongodbPeers } from "./mongodb-peers.ts";
import { mongodb } from "./programs.ts";

/** Long enough for a busy machine. */
const TIMEOUT_MS = 3_000;
let places = 0;

if (mongodb) {
  const server = await MongodbServer.start(mongodb, { accounts: true });
  const peers = new MongodbPeers(server.client.db("shop"));

  discoveryConformance(runner, {
    name: "MongoDB",
    has: ["idle", "options", "readiness", "replacement", "removals"],
    without: {
      order: "the index has one order",
      duplicates: "_id has host and port",
      quietWatch: "the adapter only polls",
    },
    settleMs: 30_000,
    quietMs: 800, // two renewals
    lookupTimeoutMs: (4 * TIMEOUT_MS) / 3,
    releaseMs: 2_500,
    async open() {
      const service = `c${++places}`;
      const door = await faultProxy({ port: server.port });
      const optionsFor = (secret: string, more = "") => ({
        service: `${service}${more}`,
        url: `mongodb://${ROOT.name}:${encodeURIComponent(secret)}@127.0.0.1:${door.port}/shop?authSource=admin`,
        ttlMs: 1_000,
        pollMs: 100,
        timeoutMs: TIMEOUT_MS,
      });
      return {
        create: (pass) => mongodbDiscovery(pass(optionsFor(ROOT.secret))),
        createUnknown: (pass) => mongodbDiscovery(pass(optionsFor(ROOT.secret, "-unknown"))),
        createWithPassword: (pass, password) => mongodbDiscovery(pass(optionsFor(password))),
        add: (instance) => peers.put(service, [instance]),
        addToOtherService: (instance, rename) => peers.put(rename(service), [instance]),
        remove: (instance) => peers.remove(service, [instance]),
        addMalformed: () => peers.put(service, [{ host: "10.77.99.99", port: 0 }]),
        forget: (instance) => peers.remove(service, [instance]),
        async wipe() {
          await server.client.db("shop").dropDatabase();
          door.cut();
        },
        door,
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
} else vitest.it.skip("MongoDB: discovery conformance");

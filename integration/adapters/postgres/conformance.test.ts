import { discoveryConformance, faultProxy } from "@rollcall/conformance";
import { postgresDiscovery } from "@rollcall/postgres";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { ADMIN, PostgresServer } from "../../harness/servers/postgres.ts";
import { PostgresPeers } from "./postgres-peers.ts";
import { postgres } from "./programs.ts";

/** Each connection takes a new process of the server, which takes long on a busy machine. */
const TIMEOUT_MS = 4000;
let places = 0;

if (postgres) {
  const server = await PostgresServer.start(postgres);
  const peers = await PostgresPeers.open(server.url());

  discoveryConformance(runner, {
    name: "PostgreSQL",
    has: ["idle", "options", "readiness", "replacement", "removals"],
    without: { order: "rows have no order", duplicates: "the primary key has host and port" },
    settleMs: 30_000,
    quietMs: 2500, // two polls, at the time to live
    lookupTimeoutMs: 1.5 * TIMEOUT_MS,
    releaseMs: 2500,
    async open() {
      const service = `c${++places}`;
      const door = await faultProxy({ port: server.port });
      const optionsFor = (secret: string, more = "") => ({
        service: `${service}${more}`,
        url: server.url({ ...ADMIN, secret }, door.port),
        ttlMs: 1000,
        timeoutMs: TIMEOUT_MS,
      });
      return {
        create: (pass) => postgresDiscovery(pass(optionsFor(ADMIN.secret))),
        // The adapter polls once in a time to live.
        createWithoutPolling: (pass) => postgresDiscovery(pass({ ...optionsFor(ADMIN.secret), ttlMs: 30_000 })),
        createUnknown: (pass) => postgresDiscovery(pass(optionsFor(ADMIN.secret, "-unknown"))),
        createWithPassword: (pass, password) => postgresDiscovery(pass(optionsFor(password))),
        add: (instance) => peers.put(service, [instance]),
        addToOtherService: (instance, rename) => peers.put(rename(service), [instance]),
        remove: (instance) => peers.remove(service, [instance]),
        addMalformed: () => peers.put(service, [{ host: "10.77.99.99", port: 0 }]),
        forget: (instance) => peers.remove(service, [instance]),
        async wipe() {
          await peers.run("DROP TABLE rollcall");
          door.cut();
        },
        door,
      };
    },
    async dispose() {
      await peers[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
    },
  });
} else vitest.it.skip("PostgreSQL: discovery conformance");

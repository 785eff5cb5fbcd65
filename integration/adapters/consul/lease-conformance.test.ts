import { randomUUID } from "node:crypto";
import { faultProxy, leaseConformance, type PassOptions } from "@rollcall/conformance";
import { consulLease } from "@rollcall/consul";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

/** The shortest time that the adapter accepts. */
const TTL_MS = 10_000;
/** Consul ends a session after twice its TTL, and then the lock delay begins. */
const EXPIRY_MS = 20_000 + TTL_MS;
const WRITER = randomUUID();
const READER = randomUUID();

if (consul === undefined) vitest.it.skip("consul: lease conformance");
else {
  const managementToken = randomUUID();
  const server = await ConsulServer.start(consul, { managementToken, remembers: true });
  const client = new ConsulClient(server.url, { token: managementToken });
  await client.createToken(
    WRITER,
    'key_prefix "rollcall/" { policy = "write" } session_prefix "" { policy = "write" }',
  );
  await client.createToken(READER, 'key_prefix "rollcall/" { policy = "read" } session_prefix "" { policy = "write" }');
  let places = 0;

  leaseConformance(runner, {
    name: "consul",
    expiryMs: EXPIRY_MS + 5_000,
    open() {
      const service = `c${++places}`;
      const create = async (pass: PassOptions, token: string) => {
        const door = await faultProxy({ port: server.port });
        const url = `http://${door.host}:${door.port}`;
        return { lease: consulLease(pass({ service, url, token, ttlMs: TTL_MS })), door };
      };
      return {
        create: (pass) => create(pass, WRITER),
        createWithoutRights: (pass) => create(pass, READER),
        forget: async (key) => void (await client.ask("DELETE", `kv/rollcall/${service}.leases/${key}`)),
        async restart() {
          await server.process.kill();
          await server.process.start();
        },
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
}

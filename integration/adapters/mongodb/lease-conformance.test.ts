import { faultProxy, leaseConformance, type PassOptions } from "@rollcall/conformance";
import { mongodbLease } from "@rollcall/mongodb";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { MongodbServer } from "../../harness/servers/mongodb.ts";
import { mongodb } from "./programs.ts";

/** Long enough for a busy machine, on which a connection takes seconds. */
const TTL_MS = 12_000;

if (mongodb) {
  const server = await MongodbServer.start(mongodb, { accounts: true });
  const shop = server.client.db("shop");
  for (const role of ["read", "readWrite"]) await shop.command({ createUser: role, pwd: "sesame", roles: [role] });
  let places = 0;

  leaseConformance(runner, {
    name: "MongoDB",
    // The next owner waits for the whole time, which begins when it first asks.
    expiryMs: 2 * TTL_MS,
    open() {
      const service = `c${++places}`;
      const create = async (pass: PassOptions, user: string) => {
        const door = await faultProxy({ port: server.port });
        const url = `mongodb://${user}:sesame@127.0.0.1:${door.port}/shop?w=0&journal=false`;
        return { lease: mongodbLease(pass({ service, url, ttlMs: TTL_MS })), door };
      };
      return {
        create: (pass) => create(pass, "readWrite"),
        createWithoutRights: (pass) => create(pass, "read"),
        async forget(key) {
          await shop.collection<{ _id: object }>("rollcall_leases").deleteOne({ _id: { service, key } });
        },
        restart: () => server.restart(),
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
} else vitest.it.skip("MongoDB: lease conformance");

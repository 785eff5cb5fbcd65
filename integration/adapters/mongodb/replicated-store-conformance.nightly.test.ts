import { storeConformance } from "@rollcall/conformance";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { ReplicaSet } from "../../harness/servers/mongodb.ts";
import { mongodb } from "./programs.ts";
import { operations, storeWithClient, WEAK } from "./stores.ts";

if (mongodb) {
  const set = await ReplicaSet.start(mongodb);
  let places = 0;

  storeConformance(runner, {
    name: "MongoDB, a replica set with the client of the application",
    without: { door: "the driver connects to the addresses that the members report" },
    settleMs: 30_000,
    open() {
      const prefix = `c${++places}`;
      return {
        ...operations(async () => (await set.primary()).client.db("shop"), prefix),
        create: () => ({ store: storeWithClient(set.url("shop", `&${WEAK}`), prefix) }),
        async restart() {
          await Promise.all(set.members.map((member) => member.restart()));
          await set.primary();
        },
        withoutDurability: (during) => set.withoutReplication(during),
      };
    },
    dispose: () => set[Symbol.asyncDispose](),
  });
} else vitest.it.skip("MongoDB, a replica set: store conformance");

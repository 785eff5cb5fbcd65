import { faultProxy, storeConformance } from "@rollcall/conformance";
import { mongodbStore } from "@rollcall/mongodb";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { MongodbServer } from "../../harness/servers/mongodb.ts";
import { mongodb } from "./programs.ts";
import { operations, WEAK } from "./stores.ts";

if (mongodb) {
  const server = await MongodbServer.start(mongodb);
  let places = 0;

  storeConformance(runner, {
    name: "MongoDB, standalone",
    open() {
      const collectionPrefix = `c${++places}`;
      return {
        ...operations(async () => server.client.db("shop"), collectionPrefix),
        async create() {
          const door = await faultProxy({ port: server.port });
          const url = `mongodb://127.0.0.1:${door.port}/shop?${WEAK}`;
          return { store: mongodbStore({ url, collectionPrefix, timeoutMs: 4_000 }), door };
        },
        restart: () => server.restart(),
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
} else vitest.it.skip("MongoDB, standalone: store conformance");

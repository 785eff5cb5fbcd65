import { createRequire } from "node:module";
import { join } from "node:path";
import type { Announcer, Listing } from "@rollcall/core";
import { isReady } from "@rollcall/core/adapter";
import { expect, it } from "vitest";
import { postgres } from "../adapters/postgres/programs.ts";
import { postgresRegistry } from "../adapters/postgres/registry.ts";
import { redisRegistry } from "../adapters/redis/registry.ts";
import { redis } from "../adapters/redis/versions.ts";
import type { Registry } from "../harness/registries/registry.ts";
import { WITHOUT_POLLS } from "../harness/registries/without-polls.ts";
import { LAST_RELEASE } from "./releases.ts";
import { findRelease } from "./support/released-packages.ts";

const REGISTRIES = {
  Redis: redis.program && redisRegistry(redis.name, redis.program),
  PostgreSQL: postgres && postgresRegistry(postgres),
};
const requireReleased = createRequire(join((await findRelease(LAST_RELEASE)).folder, "program.js"));

for (const [name, registry] of Object.entries(REGISTRIES)) {
  it.skipIf(!registry)(`release ${LAST_RELEASE} and today follow each other in ${name} without a poll`, async () => {
    const { create, factory, module, start } = registry as Registry;
    await using server = await start({});
    const options = { ...server.options("orders", { port: server.port }), ...WITHOUT_POLLS, ttlMs: 600_000 };
    await using current = create(options);
    await using released = (requireReleased(module)[factory] as typeof create)(options);
    const listings: Listing[] = [];
    for (const [index, discovery] of [current, released].entries()) {
      void (async () => {
        for await (const listing of discovery.subscribe()) listings[index] = listing;
      })();
    }
    const ready = () => listings.map((listing) => String(listing.filter(isReady).map(({ host }) => host)));
    for (const discovery of [current, released, current, released]) {
      const announcement = await (discovery as Announcer).announce({ host: "a", port: 1 });
      await expect.poll(ready).toEqual(["a", "a"]);
      await announcement.setReady?.(false);
      await expect.poll(ready).toEqual(["", ""]);
      await announcement[Symbol.asyncDispose]();
      await expect.poll(() => listings).toEqual([[], []]);
    }
  });
}

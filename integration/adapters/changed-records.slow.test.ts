import { type Announcer, formatEndpoint, type Listing } from "@rollcall/core";
import { afterAll, describe, expect, it } from "vitest";
import { bytesOfOneChange } from "../harness/registries/change-bytes.ts";
import { WITHOUT_POLLS } from "../harness/registries/without-polls.ts";
import { postgres } from "./postgres/programs.ts";
import { postgresRegistry } from "./postgres/registry.ts";
import { redisRegistry } from "./redis/registry.ts";
import { redis } from "./redis/versions.ts";

const REGISTRIES = {
  Redis: redis.program && redisRegistry(redis.name, redis.program),
  PostgreSQL: postgres && postgresRegistry(postgres),
};

for (const [name, registry] of Object.entries(REGISTRIES)) {
  describe.skipIf(!registry)(`a subscription to ${name}`, async () => {
    if (!registry) return;
    const server = await registry.start({});
    afterAll(() => server[Symbol.asyncDispose]());

    it("reads about as many bytes for one change among 1,000 instances as among 10", async ({ onTestFinished }) => {
      const few = await bytesOfOneChange(registry, server, 10, onTestFinished);
      expect(await bytesOfOneChange(registry, server, 1_000, onTestFinished)).toBeLessThan(3 * few);
    });

    it("follows changes that arrive together, and those of other programs, without a poll", async () => {
      const options = server.options("together", { port: server.port });
      await using subscriber = registry.create({ ...options, ...WITHOUT_POLLS });
      await using announcer = registry.create(options);
      let listing: Listing | undefined;
      void (async () => {
        for await (listing of subscriber.subscribe());
      })();
      const listed = () => listing?.map(formatEndpoint).sort();
      const announce = (host: string) => (announcer as Announcer).announce({ host, port: 1 });
      await announce("a");
      await expect.poll(listed).toEqual(["a:1"]);
      const announcements = await Promise.all(["b", "c", "fd00::9"].map(announce));
      await expect.poll(listed).toEqual(["[fd00::9]:1", "a:1", "b:1", "c:1"]);
      await Promise.all(announcements.map((each) => each[Symbol.asyncDispose]()));
      await expect.poll(listed).toEqual(["a:1"]);
      await server.put("together", [{ host: "d", port: 1 }]);
      await expect.poll(listed).toEqual(["a:1", "d:1"]);
    });
  });
}

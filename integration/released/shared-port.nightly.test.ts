import { createRequire } from "node:module";
import { join } from "node:path";
import type { Announcer, DefinedDiscovery } from "@rollcall/core";
import { isReady } from "@rollcall/core/traffic";
import { assert, it } from "vitest";
import { mongodb } from "../adapters/mongodb/programs.ts";
import { mongodbRegistry } from "../adapters/mongodb/registry.ts";
import { mariadb } from "../adapters/mysql/programs.ts";
import { mysqlRegistry } from "../adapters/mysql/registry.ts";
import { postgres } from "../adapters/postgres/programs.ts";
import { postgresRegistry } from "../adapters/postgres/registry.ts";
import { redisRegistry } from "../adapters/redis/registry.ts";
import { redis } from "../adapters/redis/versions.ts";
import { expectSharedPort } from "../harness/registries/shared-port.ts";
import { IN_TIME_MS } from "../harness/timeouts.ts";
import { LAST_RELEASE } from "./releases.ts";
import { findRelease } from "./support/released-packages.ts";

type Discovery = DefinedDiscovery & Announcer;

const release = await findRelease(LAST_RELEASE);

const REGISTRIES = [
  ["Redis", redis.program && redisRegistry(redis.name, redis.program)],
  ["PostgreSQL", postgres && postgresRegistry(postgres)],
  ["MariaDB", mariadb && mysqlRegistry(mariadb)],
  ["MongoDB", mongodb && mongodbRegistry(mongodb)],
] as const;

function releasedModule(module: string): string {
  const path = createRequire(join(release.folder, "package.json")).resolve(module);
  assert(path.startsWith(release.folder));
  return path;
}

it.for(REGISTRIES)(
  `in %s, a client of ${LAST_RELEASE} finds today's workers while one of them is ready`,
  { timeout: 120_000 },
  async ([, registry], context) => {
    context.skip(!registry, "the server is not available");
    assert(registry);
    const { expiryMs, factory, module } = registry;
    await using server = await registry.start({});
    const options = server.options("orders", { port: server.port });
    await using client = (await import(releasedModule(module)))[factory](options);
    await expectSharedPort({ module, factory, options }, client, expiryMs, context);
  },
);

it.for(REGISTRIES)(
  `in %s, clients of both releases list an address once while workers of ${LAST_RELEASE} and of today replace each other`,
  { timeout: 120_000 },
  async ([, registry], { expect, onTestFinished, skip }) => {
    skip(!registry, "the server is not available");
    assert(registry);
    const { factory, module } = registry;
    await using server = await registry.start({});
    const options = server.options("orders", { port: server.port });
    await using released: Discovery = (await import(releasedModule(module)))[factory](options);
    await using today: Discovery = (await import(module))[factory](options);
    const problems: string[] = [];
    const report = ({ message }: Error) => void problems.push(message);
    const ending = new AbortController();
    onTestFinished(() => ending.abort());

    const clients = [released, today];
    /** The readiness in each listing that a subscriber has got. */
    const followed = clients.map((): boolean[][] => []);
    const following = clients.map(async (client, at) => {
      for await (const listing of client.subscribe({ signal: ending.signal, report })) {
        followed[at]?.push(listing.map(isReady));
      }
    });
    const expectAll = async (expected: boolean[]) => {
      for (const client of clients) expect((await client.lookup({ report })).map(isReady)).toEqual(expected);
      const latest = () => followed.map((listings) => listings.at(-1));
      await expect.poll(latest, { timeout: IN_TIME_MS }).toEqual([expected, expected]);
    };
    let pid = 100;
    const start = (discovery: Discovery, ready: string) =>
      discovery.announce(
        { host: "10.0.0.7", port: 80, id: `10.0.0.7:80:worker-${pid++}`, metadata: { ready } },
        { report },
      );

    const workers = [await start(released, "true"), await start(released, "true")];
    await expectAll([true]);
    for (const listings of followed) listings.splice(0, listings.length - 1);
    for (const discovery of [today, released, today]) {
      for (const [at, old] of workers.entries()) {
        const steps = [
          async () => workers.splice(at, 1, await start(discovery, "false")),
          () => workers[at]?.setReady?.(true),
          () => old.setReady?.(false),
          () => old[Symbol.asyncDispose](),
        ];
        for (const step of steps) {
          await step();
          await expectAll([true]);
        }
      }
    }
    expect(new Set(followed.flat().map(String))).toEqual(new Set(["true"]));

    workers.push(await start(released, "true"));
    for (const worker of workers) await worker.setReady?.(false);
    await expectAll([false]);
    for (const worker of workers) await worker[Symbol.asyncDispose]();
    await expectAll([]);
    ending.abort();
    await Promise.all(following);
    expect(problems).toEqual([]);
  },
);

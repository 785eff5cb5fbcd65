import { createRequire } from "node:module";
import { join } from "node:path";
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
import { LAST_RELEASE } from "./releases.ts";
import { findRelease } from "./support/released-packages.ts";

const release = await findRelease(LAST_RELEASE);

it.for([
  ["Redis", redis.program && redisRegistry(redis.name, redis.program)],
  ["PostgreSQL", postgres && postgresRegistry(postgres)],
  ["MariaDB", mariadb && mysqlRegistry(mariadb)],
  ["MongoDB", mongodb && mongodbRegistry(mongodb)],
] as const)(
  `in %s, a client of ${LAST_RELEASE} finds today's workers while one of them is ready`,
  { timeout: 120_000 },
  async ([, registry], context) => {
    context.skip(!registry, "the server is not available");
    assert(registry);
    const { expiryMs, factory, module } = registry;
    await using server = await registry.start({});
    const options = server.options("orders", { port: server.port });
    const released = createRequire(join(release.folder, "package.json")).resolve(module);
    assert(released.startsWith(release.folder));
    await using client = (await import(released))[factory](options);
    await expectSharedPort({ module, factory, options }, client, expiryMs, context);
  },
);

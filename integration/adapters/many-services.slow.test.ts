/** A gateway has a discovery for each service that it calls. They share their connections. */
import type { Announcer, DefinedDiscovery } from "@rollcall/core";
import { etcdDiscovery } from "@rollcall/etcd";
import { mongodbDiscovery } from "@rollcall/mongodb";
import { mysqlDiscovery } from "@rollcall/mysql";
import { natsDiscovery } from "@rollcall/nats";
import { postgresDiscovery } from "@rollcall/postgres";
import { redisDiscovery } from "@rollcall/redis";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { FaultyProxy } from "../harness/faulty-proxy.ts";
import { EtcdServer } from "../harness/servers/etcd.ts";
import { MongodbServer } from "../harness/servers/mongodb.ts";
import { MysqlServer } from "../harness/servers/mysql.ts";
import { NatsServer } from "../harness/servers/nats.ts";
import { ADMIN, PostgresServer } from "../harness/servers/postgres.ts";
import { RedisServer } from "../harness/servers/redis.ts";
import { IN_TIME_MS } from "../harness/timeouts.ts";
import { etcdOld } from "./etcd/versions.ts";
import { mongodb } from "./mongodb/programs.ts";
import { mariadb } from "./mysql/programs.ts";
import { oldNats } from "./nats/versions.ts";
import { postgres } from "./postgres/programs.ts";
import { redis } from "./redis/versions.ts";

type Discovery = DefinedDiscovery & Announcer;
interface Started {
  readonly server: AsyncDisposable & { readonly port: number };
  create(port: number, service: string): Discovery;
}

const etcd = (await etcdOld()).program;
const PATIENCE = { timeout: IN_TIME_MS };
const timeoutMs = IN_TIME_MS;
/** No poll comes within a test, so only a notification shows a change. */
const rarely = { timeoutMs, ttlMs: 600_000 };
const polling = { timeoutMs, pollMs: 500 };
const SERVICES = Array.from({ length: 40 }, (_, at) => `service-${at}`);

const starting = <Program>(program: Program | undefined, start: (program: Program) => Promise<Started>) =>
  program === undefined ? undefined : () => start(program);

/** With the most connections for the lookups of all services. The driver of MongoDB adds two, to monitor the server. */
const REGISTRIES = {
  PostgreSQL: [
    3,
    starting(postgres, async (program) => {
      const server = await PostgresServer.start(program);
      return {
        server,
        create: (port, service) => postgresDiscovery({ ...rarely, service, url: server.url(ADMIN, port) }),
      };
    }),
  ],
  Redis: [
    2,
    starting(redis.program, async (program) => ({
      server: await RedisServer.start(program),
      create: (port, service) => redisDiscovery({ ...rarely, service, url: `redis://127.0.0.1:${port}` }),
    })),
  ],
  MariaDB: [
    2,
    starting(mariadb, async (program) => {
      const server = await MysqlServer.start(program);
      return {
        server,
        create: (port, service) => mysqlDiscovery({ ...polling, service, url: server.url(undefined, port) }),
      };
    }),
  ],
  MongoDB: [
    4,
    starting(mongodb, async (program) => ({
      server: await MongodbServer.start(program),
      create: (port, service) => mongodbDiscovery({ ...polling, service, url: `mongodb://127.0.0.1:${port}/shop` }),
    })),
  ],
  NATS: [
    1,
    starting(oldNats.program, async (program) => ({
      server: await NatsServer.start(program),
      create: (port, service) => natsDiscovery({ timeoutMs, service, url: `127.0.0.1:${port}` }),
    })),
  ],
  etcd: [
    1,
    starting(etcd, async (program) => ({
      server: await EtcdServer.start(program),
      create: (port, service) => etcdDiscovery({ timeoutMs, service, url: `http://127.0.0.1:${port}` }),
    })),
  ],
} as const;

/** @returns a function that gives the ports of the latest listing, or the error of the subscription */
function follow(discovery: Discovery, signal?: AbortSignal): () => unknown {
  let latest: unknown;
  const read = async () => {
    for await (const listing of discovery.subscribe({ ...(signal && { signal }) }))
      latest = listing.map(({ port }) => port);
  };
  read().catch((error) => {
    latest = error;
  });
  return () => latest;
}

for (const [name, [most, start]] of Object.entries(REGISTRIES)) {
  describe.skipIf(!start)(`discoveries of one process on ${name}`, () => {
    let started: Started;
    beforeAll(async () => {
      started = await (start as () => Promise<Started>)();
      await using first = started.create(started.server.port, "creates-the-table");
      await first.announce({ host: "10.0.0.1", port: 1 });
    });
    afterAll(() => started.server[Symbol.asyncDispose]());

    const open = (port: number, service: string) => {
      const discovery = started.create(port, service);
      onTestFinished(() => discovery[Symbol.asyncDispose]());
      return discovery;
    };
    const announce = (service: string, port: number) =>
      open(started.server.port, service).announce({ host: "10.0.0.1", port });

    it("follow 40 services on a few connections, which close with the last discovery", async () => {
      const proxy = await FaultyProxy.start(started.server.port, onTestFinished);
      const discoveries = SERVICES.map((service) => open(proxy.port, service));
      const views = discoveries.map((discovery) => follow(discovery));
      const listings = () => views.map((view) => view());
      await expect.poll(listings, PATIENCE).toEqual(SERVICES.map(() => []));
      await announce("service-7", 7);
      await expect.poll(listings, PATIENCE).toEqual(SERVICES.map((_, at) => (at === 7 ? [7] : [])));
      expect(proxy.accepted).toBeLessThanOrEqual(most);

      await Promise.all(discoveries.slice(0, -1).map((discovery) => discovery[Symbol.asyncDispose]()));
      await announce("service-39", 39);
      await expect.poll(() => listings().at(-1), PATIENCE).toEqual([39]);
      await discoveries.at(-1)?.[Symbol.asyncDispose]();
      await expect.poll(() => proxy.connections, PATIENCE).toBe(0);
    });

    it("keep a few connections if their subscriptions begin again and again", async () => {
      const proxy = await FaultyProxy.start(started.server.port, onTestFinished);
      const steady = follow(open(proxy.port, "steady"));
      for (const service of SERVICES.slice(0, 4)) {
        const discovery = open(proxy.port, `again-${service}`);
        // The last subscription of each stays.
        for (const ends of [true, true, false]) {
          const ending = new AbortController();
          await expect.poll(follow(discovery, ending.signal), PATIENCE).toEqual([]);
          if (ends) ending.abort();
        }
      }
      await expect.poll(() => proxy.connections, PATIENCE).toBeLessThanOrEqual(most);
      await announce("steady", 5);
      await expect.poll(steady, PATIENCE).toEqual([5]);
    });

    it("make a first lookup although the server has just closed the connections of the others", async () => {
      const proxy = await FaultyProxy.start(started.server.port, onTestFinished);
      await Promise.all(["a", "b", "c", "d"].map((service) => open(proxy.port, service).lookup()));
      proxy.cut();
      expect(await open(proxy.port, "e").lookup()).toEqual([]);
    });

    it("announce on a connection that no lookup of another service uses", async () => {
      const sent: { text: string }[] = [];
      const counter = () => {
        const connection = { text: "" };
        sent.push(connection);
        return (chunk: Buffer) => {
          connection.text += chunk.toString("latin1");
          return 0;
        };
      };
      const proxy = await FaultyProxy.start(started.server.port, onTestFinished, { counter });
      const [own, other] = [open(proxy.port, "announced"), open(proxy.port, "other-service")];
      const views = [follow(own), follow(other)];
      await expect.poll(() => views.map((view) => view()), PATIENCE).toEqual([[], []]);
      await own.announce({ host: "10.0.0.99", port: 9 });
      await other.lookup();
      const withInstance = sent.filter(({ text }) => text.includes("10.0.0.99"));
      expect(withInstance.map(({ text }) => text.includes("other-service"))).toEqual([false]);
    });

    // The driver of MongoDB waits for the whole timeout.
    it.skipIf(name === "MongoDB")("name their own service when the server cannot be reached", async () => {
      const proxy = await FaultyProxy.start(started.server.port, onTestFinished);
      proxy.refuse();
      const failures = await Promise.all(["a", "b"].map((service) => open(proxy.port, service).lookup().catch(String)));
      expect(failures).toEqual([expect.stringMatching(/: \w+\(a\): /), expect.stringMatching(/: \w+\(b\): /)]);
    });
  });
}

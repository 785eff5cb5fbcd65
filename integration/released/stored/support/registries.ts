/** Dumps and loads what Rollcall keeps in registries, without the help of its adapters. */
import { connect } from "@nats-io/transport-node";
import { Etcd3 } from "etcd3";
import { Redis } from "ioredis";
import { folder, kubeconfigFile } from "../../../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { findKubernetes, realServer } from "../../../adapters/kubernetes/support/real-server.ts";
import { numbersTo } from "../../../harness/registries/numbers.ts";
import { ConsulServer, findConsul } from "../../../harness/servers/consul.ts";
import { EtcdServer, findEtcd } from "../../../harness/servers/etcd.ts";
import { findNats, NatsServer } from "../../../harness/servers/nats.ts";
import { findRedis, RedisServer } from "../../../harness/servers/redis.ts";
import { fromLines, toLines } from "./fixtures.ts";
import type { ServerKind } from "./server-kind.ts";

// Redis, etcd, Consul and NATS have one place for all fixtures. The names of their services keep the fixtures apart.

const LIFE_S = 600;

interface RedisKey {
  readonly key: string;
  readonly value: string | string[];
  readonly expires: boolean;
}

const REDIS: ServerKind = {
  adapter: "redis",
  dumpFile: "dump.jsonl",
  async find() {
    const program = await findServer("redis", findRedis);
    if (program === undefined) return undefined;
    return async (onEnd) => {
      const server = await RedisServer.start(program);
      onEnd(() => server[Symbol.asyncDispose]());
      const client = new Redis(server.url);
      onEnd(() => client.disconnect());
      const read = async (key: string): Promise<RedisKey> => ({
        key,
        value: (await client.type(key)) === "set" ? await client.smembers(key) : String(await client.get(key)),
        expires: (await client.ttl(key)) >= 0,
      });
      return async () => ({
        options: { url: server.url },
        dump: async () => toLines(await Promise.all((await client.keys("*")).sort().map(read))),
        async load(dump) {
          for (const { expires, key, value } of fromLines<RedisKey>(dump)) {
            await (Array.isArray(value) ? client.sadd(key, value) : client.set(key, value));
            if (expires) await client.expire(key, LIFE_S);
          }
        },
      });
    };
  },
};

interface EtcdKey {
  readonly key: string;
  readonly value: string;
  /** The number of its writes, which is the token while tokens are counted. */
  readonly version: number;
  readonly expires: boolean;
}

const ETCD: ServerKind = {
  adapter: "etcd",
  dumpFile: "dump.jsonl",
  async find() {
    const program = await findServer("etcd-new", () => findEtcd("new"));
    if (program === undefined) return undefined;
    return async (onEnd) => {
      const server = await EtcdServer.start(program);
      onEnd(() => server[Symbol.asyncDispose]());
      const url = `http://127.0.0.1:${server.port}`;
      const client = new Etcd3({ hosts: url });
      onEnd(() => client.close());
      return async () => ({
        options: { url },
        async dump() {
          const { kvs } = await client.getAll().exec();
          const read = ({ key, lease, value, version }: (typeof kvs)[number]): EtcdKey => {
            return { key: `${key}`, value: `${value}`, version: Number(version), expires: lease !== "0" };
          };
          return toLines(kvs.map(read));
        },
        async load(dump) {
          const { ID } = await client.leaseClient.leaseGrant({ TTL: LIFE_S });
          for (const { expires, key, value, version } of fromLines<EtcdKey>(dump)) {
            for (const _ of numbersTo(version))
              await client
                .put(key)
                .value(value)
                .lease(expires ? ID : 0);
          }
        },
      });
    };
  },
};

interface ConsulKey {
  readonly Key: string;
  readonly Value: string;
  readonly Flags: number;
  /** The number of its locks, which is the token while tokens are counted. */
  readonly LockIndex: number;
}

/** A key, a service of the agent, or a node of the catalog that has no agent. */
type ConsulLine = ConsulKey | { readonly Name: string } | { readonly Node: string };

export const CONSUL: ServerKind = {
  adapter: "consul",
  dumpFile: "dump.jsonl",
  async find() {
    const program = await findServer("consul", findConsul);
    if (program === undefined) return undefined;
    return async (onEnd) => {
      const server = await ConsulServer.start(program);
      onEnd(() => server[Symbol.asyncDispose]());
      const ask = async (path: string, body?: object) => {
        const response = await fetch(`${server.url}/v1/${path}`, body && { method: "PUT", body: JSON.stringify(body) });
        const text = await response.text();
        if (!response.ok && response.status !== 404) throw new Error(`Consul refuses ${path}: ${text}`);
        return JSON.parse(text || "[]");
      };
      const loadKey = async ({ Flags, Key, LockIndex, Value }: ConsulKey) => {
        const { ID: Session } = await ask("session/create", { LockDelay: "0s" });
        const verbs = LockIndex === 0 ? ["set"] : numbersTo(LockIndex).flatMap(() => ["lock", "unlock"]);
        await ask(
          "txn",
          verbs.map((Verb) => ({ KV: { Verb, Key, Flags, Value: btoa(Value), Session } })),
        );
        await ask(`session/destroy/${Session}`, {});
      };
      return async () => ({
        options: { url: server.url },
        async dump() {
          const lines: object[] = [];
          for (const { Address, ID, Meta, Port, Service, Tags } of Object.values<Record<string, unknown>>(
            await ask("agent/services"),
          )) {
            const { CheckID, Status } = (await ask("agent/checks"))[`service:${ID}`];
            lines.push({ Name: Service, ID, Address, Port, Tags, Meta, Check: { CheckID, Status, TTL: `${LIFE_S}s` } });
          }
          for (const { Address, Meta, Node, TaggedAddresses } of await ask("catalog/nodes")) {
            const Service = (await ask(`catalog/node-services/${Node}`)).Services?.[0];
            // Only the node of an announcement has both the name `service:id` and a service.
            if (!Node.includes(":") || Service === undefined) continue;
            const Checks = await ask(`health/node/${Node}`);
            lines.push({ Node, Address, TaggedAddresses, NodeMeta: Meta, Service, Checks });
          }
          for (const { Flags, Key, LockIndex, Value } of await ask("kv/?recurse")) {
            lines.push({ Key, Value: atob(Value ?? ""), Flags, LockIndex });
          }
          return toLines(lines);
        },
        async load(dump) {
          for (const line of fromLines<ConsulLine>(dump)) {
            if ("Key" in line) await loadKey(line);
            else await ask("Node" in line ? "catalog/register" : "agent/service/register", line);
          }
        },
      });
    };
  },
};

interface NatsMessage {
  readonly subject: string;
  readonly data: string;
}

/** NATS keeps nothing, so the dump has the announcements, and `load` responds to each query with them. */
const NATS: ServerKind = {
  adapter: "nats",
  dumpFile: "dump.jsonl",
  async find() {
    const program = await findServer("nats-new", () => findNats("new"));
    if (program === undefined) return undefined;
    return async (onEnd) => {
      const server = await NatsServer.start(program);
      onEnd(() => server[Symbol.asyncDispose]());
      const url = `nats://127.0.0.1:${server.port}`;
      const client = await connect({ servers: url });
      onEnd(() => client.close());
      const heard = new Map<string, NatsMessage>();
      client.subscribe("rollcall.*.alive", {
        callback: (_, message) => void heard.set(message.subject, { subject: message.subject, data: message.string() }),
      });
      await client.flush();
      return async () => ({
        options: { url },
        dump: () => client.flush().then(() => toLines([...heard.values()])),
        load(dump) {
          for (const { data, subject } of fromLines<NatsMessage>(dump)) {
            client.subscribe(subject.replace(/alive$/, "who"), { callback: (_, query) => void query.respond(data) });
          }
          return client.flush();
        },
      });
    };
  },
};

const KUBERNETES: ServerKind = {
  adapter: "kubernetes",
  dumpFile: "dump.jsonl",
  async find() {
    const programs = await findServer("kubernetes", findKubernetes);
    if (programs === undefined) return undefined;
    return async (onEnd) => {
      const { adminToken: token, ca, namespace: create, port, writer } = await realServer(programs).start(onEnd);
      return async () => {
        const namespace = await create();
        const access = { server: `https://127.0.0.1:${port}`, ca, token, namespace };
        const path = `apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;
        return {
          options: { kubeconfig: await kubeconfigFile(await folder(onEnd), access) },
          async dump() {
            const { items } = await writer.send("GET", path);
            // Leaves out the metadata that the server has added.
            const leases = (items as { metadata: Record<string, unknown>; spec: unknown }[]).map(
              ({ metadata: { annotations, labels, name }, spec }) => ({
                metadata: { name, labels, annotations },
                spec,
              }),
            );
            return toLines(leases);
          },
          load: (dump) => Promise.all(fromLines(dump).map((lease) => writer.send("POST", path, lease))),
        };
      };
    };
  },
};

export const REGISTRIES: readonly ServerKind[] = [REDIS, ETCD, CONSUL, NATS, KUBERNETES];

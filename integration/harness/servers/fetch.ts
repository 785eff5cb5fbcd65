/**
 * `node integration/harness/servers/fetch.ts [name…]`: finds or fetches the servers for tests one after the other, and prints
 * the results. A missing server is not an error here; `ROLLCALL_REQUIRE` lists those that tests require.
 */

import { type Found, isLeftOut } from "../../../scripts/lib/server-report.ts";
import { findBind } from "./bind.ts";
import { findConsul } from "./consul.ts";
import { findAvahi } from "./dns/avahi.ts";
import { findCoreDns } from "./dns/coredns.ts";
import { findDnsmasq } from "./dns/dnsmasq.ts";
import { findKnot } from "./dns/knot.ts";
import { findEtcd, findEtcdctl, findEtcdGoClient } from "./etcd.ts";
import { findMoto } from "./http/moto.ts";
import { findNginx } from "./http/nginx.ts";
import { findNomad } from "./http/nomad.ts";
import { findPrometheus } from "./http/prometheus.ts";
import { findSpring } from "./http/spring.ts";
import { findTraefik } from "./http/traefik.ts";
import { findMariaDb, findMysql } from "./install/mysql.ts";
import { findPorcupine } from "./install/porcupine.ts";
import { findKubeApiServer, findKubectl } from "./kube-apiserver.ts";
import { findMongodb } from "./mongodb.ts";
import { findNats } from "./nats.ts";
import { findPgpool } from "./pgpool.ts";
import { findPgBouncer, findPostgres } from "./postgres.ts";
import { findRedis, findValkey } from "./redis.ts";
import { which } from "./run.ts";

const HAS_CONDA = which("micromamba") !== undefined;
const CONDA = { from: "conda-forge" };

/** The source of each server that is not installed, and the usual build time in minutes on two processors. */
const SERVERS = {
  avahi: { find: findAvahi, from: "Debian packages" },
  bind: { find: findBind, from: "Debian packages" },
  knot: { find: findKnot, from: "Debian packages" },
  dnsmasq: { find: findDnsmasq, from: "Debian packages" },
  "etcd-old": { find: () => findEtcd("old"), from: "Debian packages" },
  etcdctl: { find: findEtcdctl, from: "Debian packages" },
  "nats-old": { find: () => findNats("old"), from: "Debian packages" },
  redis: { find: findRedis, from: "Debian packages" },
  valkey: { find: findValkey, from: "Debian packages" },
  postgres: { find: findPostgres, from: "Debian packages" },
  pgpool: { find: findPgpool, from: "Debian packages" },
  pgbouncer: { find: findPgBouncer, from: "Debian packages" },
  prometheus: { find: findPrometheus, from: "Debian packages" },
  nginx: { find: findNginx, from: "Debian packages" },
  mariadb: { find: findMariaDb, from: "Debian packages" },
  mysql: { find: findMysql, ...CONDA },
  mongodb: { find: findMongodb, ...CONDA },
  nomad: { find: findNomad, ...CONDA },
  traefik: { find: findTraefik, ...CONDA },
  moto: { find: findMoto, from: "PyPI" },
  spring: { find: findSpring, from: "Maven Central", minutes: 2 },
  "nats-new": { find: () => findNats("new"), from: "Go modules", minutes: 1 },
  "etcd-new": { find: () => findEtcd("new"), from: "Go modules", minutes: 2 },
  "etcd-go-client": { find: findEtcdGoClient, from: "Go modules", minutes: 1 },
  coredns: { find: findCoreDns, from: "Go modules", minutes: 1 },
  porcupine: { find: findPorcupine, from: "Go modules", minutes: 1 },
  consul: { find: findConsul, from: "Go modules", minutes: 4 },
  kubernetes: { find: findKubeApiServer, ...(HAS_CONDA ? CONDA : { from: "Go modules", minutes: 15 }) },
  kubectl: { find: findKubectl, ...(HAS_CONDA ? CONDA : { from: "Go modules", minutes: 2 }) },
} satisfies Readonly<Record<string, { find: () => Promise<Found>; from: string; minutes?: number }>>;

type ServerName = keyof typeof SERVERS;

/** Servers that are already available are found in less time, in milliseconds. */
const SILENCE_MS = 2_000;
/** The interval between progress messages, in milliseconds. */
const REPEAT_MS = 60_000;

async function fetchServer(name: ServerName): Promise<void> {
  const startedAt = performance.now();
  const { find, from, minutes = 1 }: { find: () => Promise<Found>; from: string; minutes?: number } = SERVERS[name];
  const usual = minutes === 1 ? "a minute" : `${minutes} minutes`;
  const first = setTimeout(
    () => console.log(`  ${name}: fetching from ${from}, which usually takes ${usual}`),
    SILENCE_MS,
  );
  const repeated = setInterval(() => console.log(`  ${name}: still running after ${elapsed(startedAt)}`), REPEAT_MS);
  const outcome = await find()
    .then(
      ({ description }) => description,
      (error: Error) => `not available: ${error.message}`,
    )
    .finally(() => {
      clearTimeout(first);
      clearInterval(repeated);
    });
  console.log(`  ${name}: ${outcome} (${elapsed(startedAt)})`);
}

function elapsed(since: number): string {
  const seconds = (performance.now() - since) / 1000;
  return seconds < 60 ? `${seconds.toFixed(1)} s` : `${Math.floor(seconds / 60)} min ${Math.round(seconds % 60)} s`;
}

const names = process.argv.slice(2);
const unknown = names.find((name) => !Object.hasOwn(SERVERS, name));
if (unknown !== undefined)
  throw new Error(`There is no server "${unknown}". Choose: ${Object.keys(SERVERS).join(", ")}.`);
for (const name of Object.keys(SERVERS) as ServerName[]) {
  if ((names.length === 0 || names.includes(name)) && !isLeftOut(name)) await fetchServer(name);
}

import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { ClusterExplanation } from "@rollcall/cluster";
import { describe, it } from "vitest";
import { examplesIn } from "../../../scripts/lib/examples.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { isOfBusyMachine } from "../../harness/busy-machine.ts";
import { findFaultyNetworks } from "../../harness/network/site.ts";
import { Child } from "../../harness/processes/child.ts";
import { findPostgres } from "../../harness/servers/postgres.ts";
import { findRedis } from "../../harness/servers/redis.ts";
import { type Instance, LAYOUTS, type Layout } from "./support/layouts.ts";
import { Place } from "./support/place.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const redis = await findServer("redis", findRedis);
const postgres = await findServer("postgres", findPostgres);

const PROBE = fileURLToPath(new URL("support/probe.ts", import.meta.url));
const NAME_SERVER = "127.0.0.11";
const PATIENTLY = { timeout: 90_000, interval: 100 };

function read(page: string): string {
  const [name, ...headings] = page.split("#");
  let text = readFileSync(join(REPOSITORY, `docs/deploy/${name}.md`), "utf8");
  for (const [depth, heading] of headings.entries()) {
    const section = text.split(`\n${"#".repeat(depth + 2)} `).find((each) => each.startsWith(`${heading}\n`));
    if (section === undefined) throw new Error(`${name}.md has no section ${heading}.`);
    text = section;
  }
  return text;
}

/** The program with or without a backend, and what the page of a platform adds. */
function programOf({ database, marker = "", page }: Layout): string {
  const [withBackend = "", withoutBackend] = ["platforms", "../discovery/without-a-backend"].map(
    (name) => examplesIn(read(name))[0]?.code,
  );
  if (!database) return `${examplesIn(read(page)).find(({ code }) => code.includes(marker))?.code}\n${withoutBackend}`;
  const settings = /^```ts fragment\n([\s\S]*?)^```/m.exec(read(page.split("#", 2).join("#")))?.[1];
  if (!settings?.includes("settings.backend")) throw new Error(`${page} does not begin with a backend.`);
  return withBackend.replace(/settings\.backend = .*/, () => settings);
}

interface Seen {
  readonly healthy?: readonly string[];
  readonly explanation?: ClusterExplanation;
}

function lastSeen({ lines }: Child): Seen {
  return JSON.parse(lines.findLast((line) => line.startsWith('{"healthy"')) ?? "{}");
}

/** The members as a node sees them, and its open connections. */
function viewOf(node: Child): string {
  const { members = [], associations } = lastSeen(node).explanation ?? {};
  const states = members.map(
    ({ node, status, reachability }) => `${/@(.*)#/.exec(node)?.[1]} ${status} ${reachability}`,
  );
  return [...states.sort(), `${associations?.open} connections`].join(", ");
}

function healthyView(instances: readonly Instance[]): string {
  const states = instances.map(({ address }) => `${address} up reachable`);
  return [...states.sort(), `${instances.length - 1} connections`].join(", ");
}

/** What the configuration files of a page say. Without a signal, these platforms send SIGTERM. */
function configurationOf({ page, grace }: Layout) {
  const files = [
    ...read(page).matchAll(/^```(?:yaml|json|toml|hcl|ini|ts\n\/\/ \.railway\/.*)\n([\s\S]*?)^```/gm),
  ].join("\n");
  return {
    check: /\/(live|ready)\b/.exec(files)?.[0] ?? "/ready",
    signal: (/SIG[A-Z]+/.exec(files)?.[0] ?? "SIGTERM") as NodeJS.Signals,
    graceMs: 1_000 * Number(grace.exec(files)?.[1]),
  };
}

function start(place: Place, { search }: Layout, { host, env, hosts = [] }: Instance, url?: string): Child {
  const [hostsFile, resolvConf] = [join(place.folder, `${host.name}.hosts`), join(place.folder, "resolv.conf")];
  writeFileSync(hostsFile, ["127.0.0.1 localhost", ...hosts, ""].join("\n"));
  writeFileSync(resolvConf, `nameserver ${NAME_SERVER}\n${search ? `search ${search}\noptions ndots:5\n` : ""}`);
  // `ip netns exec` gives the process its own mounts.
  const mounted = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/resolv.conf && shift 2 && exec "$@"';
  const program = [process.execPath, "--import", PROBE, join(place.folder, "main.mts")];
  const probed = {
    PROBE_RECORDS: join(place.folder, "records.json"),
    PROBE_NAME_SERVER: NAME_SERVER,
    DATABASE_URL: url,
    ROLLCALL_SECRET: url ? undefined : "bm90IGEgcmVhbCBzZWNyZXQsIG9ubHkgZm9yIHRlc3Rz",
    ...env,
  };
  const command = ["sh", "-c", mounted, "sh", hostsFile, resolvConf, ...program];
  return new Child(command, { ...host.processOptions, env: probed });
}

describe.skipIf(!namespaces || !redis)("the program of the page on platforms", () => {
  it.concurrent.for(LAYOUTS)(
    "forms a cluster on $name, survives a reset of all connections, and leaves within the grace period",
    { timeout: 300_000 },
    async (layout, { expect, onTestFinished, skip }) => {
      const { database } = layout;
      if (database && !postgres) skip();
      const place = new Place(onTestFinished, redis);
      const { check, signal, graceMs } = configurationOf(layout);
      const url = database && postgres && (await place.postgres(postgres, database.network, database.address));
      writeFileSync(join(place.folder, "main.mts"), programOf(layout));
      const instances: Instance[] = [];
      for (const n of [1, 2, 3]) instances.push(await layout.instance(place, n));

      const nodes: Child[] = [];
      const publish = () => {
        const healthy = (at: number) => (nodes[at] && lastSeen(nodes[at]).healthy) ?? [];
        for (const [at, instance] of instances.entries()) if (healthy(at).length > 0) instance.started?.();
        const listed = instances.filter((_, at) => !layout.listsHealthy || healthy(at).includes(check));
        writeFileSync(join(place.folder, "records"), JSON.stringify(listed.flatMap(({ records = [] }) => records)));
        renameSync(join(place.folder, "records"), join(place.folder, "records.json"));
      };
      publish();
      const publishing = setInterval(publish, 200);
      onTestFinished(() => clearInterval(publishing));
      nodes.push(...instances.map((instance) => start(place, layout, instance, url)));
      const logged = () => nodes.flatMap(({ lines }) => lines.filter((line) => !line.startsWith("{")));
      onTestFinished(({ task }) => void (task.result?.state === "fail" && console.log(logged().join("\n"))));

      const whole = instances.map(() => healthyView(instances));
      await expect.poll(() => nodes.map(viewOf), PATIENTLY).toEqual(whole);
      await expect.poll(() => nodes.every((node) => lastSeen(node).healthy?.includes(check)), PATIENTLY).toBe(true);
      for (const node of nodes) expect(layout.rules).toContain(lastSeen(node).explanation?.address?.rule);

      let resets = 0;
      for (const node of nodes) node.signal("SIGUSR2");
      for (const node of nodes) resets += JSON.parse(await node.line((line) => line.startsWith('{"reset"'))).reset;
      expect(resets).toBeGreaterThanOrEqual(3);
      for (const node of [...nodes, ...nodes]) await node.line((line) => line.startsWith('{"healthy"'));
      await expect.poll(() => nodes.map(viewOf), PATIENTLY).toEqual(whole);

      const [first, ...others] = nodes as [Child, ...Child[]];
      expect((await first.kill(signal, graceMs)).code).toBe(0);
      const rest = instances.slice(1);
      await expect.poll(() => others.map(viewOf), PATIENTLY).toEqual(rest.map(() => healthyView(rest)));
      for (const node of others) {
        const { address, changes } = lastSeen(node).explanation as ClusterExplanation;
        expect(address?.unanswered).toEqual([]);
        expect(JSON.stringify(changes)).toContain("leaving");
      }
      // A backend warns of a slow database, and of its new tables.
      const isExpected = (line: string) => (database ? line.includes(" rollcall warn: ") : isOfBusyMachine(line));
      expect(logged().filter((line) => !isExpected(line))).toEqual([]);
    },
  );
});

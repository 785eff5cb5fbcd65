/** Writes the fixtures of a release with the packages of that release. See ../README.md. */
import { chmodSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type * as Consul from "@rollcall/consul";
import type { Cleanup } from "../../../harness/cleanup.ts";
import { findRelease } from "../../support/released-packages.ts";
import { type Expected, readClusterRecords, readShopIn, withNode } from "../support/database-shop.ts";
import { DATABASES, POSTGRES } from "../support/databases.ts";
import { asJson, FIXTURES, fromLines, READ_AT, setCalendar, toLines, WRITTEN_AT } from "../support/fixtures.ts";
import { packagesIn, rollcall } from "../support/packages.ts";
import { CONSUL, REGISTRIES } from "../support/registries.ts";
import {
  INSTANCE,
  SHARED_PORT,
  WITH_WORKER_RECORDS,
  writeRegistry,
  writeWorkers,
} from "../support/registry-records.ts";
import { type Header, readScene, SCENES, SIMULATED_PARTS } from "../support/scenes.ts";
import type { Place, ServerKind } from "../support/server-kind.ts";
import { PART_NAMES, writeShop } from "../support/shop.ts";
import { type Entry, SimulatedWorld } from "../support/simulated-world.ts";

const [commit, ...only] = process.argv.slice(2);
if (commit === undefined) throw new Error("Name the commit of the release, and optionally the folders to write.");
const load = packagesIn((await findRelease(commit)).folder);
const root = join(FIXTURES, commit);

function save(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

/**
 * Workers leave a slot and an empty record for each of 1,024 shards. Users may delete both while no node runs, so a dump
 * keeps only a few of them.
 */
function thinned(dump: string): string {
  let count = 0;
  const isKept = (line: string) => !line.includes("watcher") || line.includes("values") || count++ % 512 === 0;
  return dump.split("\n").filter(isKept).join("\n");
}

async function writeScenes(): Promise<void> {
  for (const [name, scene] of Object.entries(SCENES)) {
    const world = new SimulatedWorld(load, WRITTEN_AT);
    const all = await world.run(async () => {
      const node = await world.start(scene.configure);
      await scene.write(world, node);
      world.kill(node);
      return await world.dump();
    });
    const dump = fromLines<Entry>(thinned(toLines(all)));
    const header: Header = {
      readAt: scene.readAt ?? Math.ceil(world.wallTime),
      ...(name === "shop" && { parts: SIMULATED_PARTS }),
    };
    const { found } = await readScene(load, name, header, dump);
    save(`scenes/${name}.jsonl`, toLines([{ ...header, expected: found }, ...dump]));
  }
}

async function start(kind: ServerKind, onEnd: Cleanup) {
  const startServer = await kind.find();
  if (startServer === undefined) throw new Error(`The server of ${kind.adapter} is not available.`);
  // The certificate of a server needs the real date.
  const open = await startServer(onEnd);
  onEnd(setCalendar(WRITTEN_AT));
  return open;
}

async function writeServer(kind: ServerKind, onEnd: Cleanup): Promise<void> {
  const { adapter, dumpFile } = kind;
  const open = await start(kind, onEnd);
  const place = await open("written");
  const isDatabase = DATABASES.includes(kind);
  if (isDatabase) await withNode(load, adapter, place.options, (node) => writeShop(node, PART_NAMES));
  const { dump: all, records } = await writeRegistry(load, adapter, place, `billing-${commit}`);
  const dump = thinned(all);
  save(`${adapter}/${dumpFile}`, dump);
  if (adapter === "sqlite") {
    const file = join(root, "sqlite/export.jsonl");
    await rollcall(load, "store", "export", String(place.options.path), "--system", "orders", "--file", file);
    chmodSync(file, 0o644);
  }

  let expected: Expected = { registry: records };
  if (isDatabase) {
    const copy = await open("copied");
    await copy.load(dump);
    setCalendar(READ_AT);
    const cluster = await readClusterRecords(load, adapter, copy.options);
    expected = { ...expected, cluster, shop: (await readShopIn(load, adapter, copy.options, PART_NAMES)).found };
  }
  saveExpected(adapter, expected);
}

/** The URL names the schema `app`. An ORM can create that schema before or after the first node creates its tables. */
async function writeWithSchemaInUrl(schema: "app" | "public", onEnd: Cleanup): Promise<void> {
  const open = await start(POSTGRES, onEnd);
  const [place, copy] = [await open("written"), await open("copied")];
  // Tables outside the schema of the URL need the option.
  const withSchema = ({ options }: Place) => ({
    url: `${options.url}?schema=app`,
    ...(schema !== "app" && { schema }),
  });
  const parts = ["singleton"];
  if (schema === "app") await place.load("CREATE SCHEMA app");
  await withNode(load, "postgres", withSchema(place), (node) => writeShop(node, parts));
  await place.load("CREATE SCHEMA IF NOT EXISTS app");
  const dump = await place.dump();
  save(`postgres-in-${schema}/${POSTGRES.dumpFile}`, dump);

  await copy.load(dump);
  setCalendar(READ_AT);
  const { found } = await readShopIn(load, "postgres", withSchema(copy), parts);
  saveExpected(`postgres-in-${schema}`, { shop: found });
}

/** An instance without an agent. The dump lacks its session, as after a crash. */
async function writeConsulCatalog(onEnd: Cleanup): Promise<void> {
  const place = await (await start(CONSUL, onEnd))("written");
  const service = `catalog-${commit}`;
  const { consulDiscovery } = load<typeof Consul>("@rollcall/consul");
  await using discovery = consulDiscovery({ ...place.options, service, register: "catalog" });
  await using _ = await discovery.announce(INSTANCE);
  save(`consul-catalog/${CONSUL.dumpFile}`, await place.dump());
  saveExpected("consul-catalog", { registry: { service, instance: INSTANCE } });
}

async function writeWorkersTo(kind: ServerKind, onEnd: Cleanup): Promise<void> {
  const { adapter, dumpFile } = kind;
  const place = await (await start(kind, onEnd))("written");
  const service = `workers-${commit}`;
  save(`${adapter}-workers/${dumpFile}`, await writeWorkers(load, adapter, place, service));
  saveExpected(`${adapter}-workers`, { registry: { service, instance: SHARED_PORT } });
}

function saveExpected(folder: string, expected: Expected): void {
  save(`${folder}/expected.json`, `${format(asJson(expected), 2)}\n`);
}

/** JSON with one line for each field of the outer levels. */
function format(value: unknown, levels: number, indent = ""): string {
  if (levels === 0) return JSON.stringify(value);
  const fields = Object.entries(Object(value)).map(
    ([name, field]) => `${indent}  ${JSON.stringify(name)}: ${format(field, levels - 1, `${indent}  `)}`,
  );
  return `{\n${fields.join(",\n")}\n${indent}}`;
}

async function writeCertificates(onEnd: Cleanup): Promise<void> {
  onEnd(setCalendar(WRITTEN_AT));
  const folder = join(root, "certs");
  await rollcall(load, "certs", "--nodes", "localhost/127.0.0.1", "--out", folder);
  for (const file of readdirSync(folder)) chmodSync(join(folder, file), 0o644);
}

const writers: Record<string, (onEnd: Cleanup) => Promise<void>> = {
  scenes: writeScenes,
  certs: writeCertificates,
  "consul-catalog": writeConsulCatalog,
  "postgres-in-app": (onEnd) => writeWithSchemaInUrl("app", onEnd),
  "postgres-in-public": (onEnd) => writeWithSchemaInUrl("public", onEnd),
  ...Object.fromEntries(
    [...DATABASES, ...REGISTRIES].map((kind) => [kind.adapter, (onEnd: Cleanup) => writeServer(kind, onEnd)]),
  ),
  ...Object.fromEntries(
    [...DATABASES, ...REGISTRIES]
      .filter(({ adapter }) => WITH_WORKER_RECORDS.includes(adapter))
      .map((kind) => [`${kind.adapter}-workers`, (onEnd: Cleanup) => writeWorkersTo(kind, onEnd)]),
  ),
};

for (const name of only.length > 0 ? only : Object.keys(writers)) {
  const write = writers[name];
  if (write === undefined) throw new Error(`${name} is none of ${Object.keys(writers).join(", ")}.`);
  const endings: Parameters<Cleanup>[0][] = [];
  try {
    await write((act) => endings.unshift(act));
  } finally {
    for (const act of endings) await act();
  }
  console.log(`Wrote ${join(root, name)}`);
}

/**
 * Starts three nodes with one copy of the package, and takes all other objects (actors, references, keys, strategies,
 * nodes) from another copy: `two-copies.ts SYSTEMS OTHERS`, each the folder of a built package. Prints the results as
 * JSON.
 */
import { pathToFileURL } from "node:url";
import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";

type Copy = typeof Cluster & typeof Actors;

const [systems = "", others = ""] = process.argv.slice(2);
const load = (folder: string, file: string) => import(`${pathToFileURL(folder).href}/dist/${file}`);
const { ClusterSystem } = (await load(systems, "index.js")) as Copy;
const other: Copy = { ...(await load(others, "index.js")), ...(await load(others, "actors/index.js")) };

class Far extends Error {}

class Numbers extends other.DistributedActor.with("next", "echo", "fail") {
  #last = 0;

  next(): number {
    return ++this.#last;
  }

  echo(value: unknown): unknown {
    return value;
  }

  fail(): never {
    throw new Far("too far");
  }
}

const errors = new Set<string>();
const note = (details: object, message: string) => {
  errors.add(`${message} ${JSON.stringify(details)}`);
};
const discovery = inMemoryDiscovery();
const start = () =>
  ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.discovery = discovery;
    settings.downing = other.keepMajority();
    settings.formation.minimumMembers = 2;
    settings.actors.types = [other.errorType(Far)];
    settings.logger = { debug() {}, info() {}, warn: note, error: note };
  });
const [a, b, c] = await Promise.all([start(), start(), start()]);
const inTime = { timeoutMs: 60_000 };
await a.cluster.waitFor({ atLeast: 3, ...inTime });
await b.cluster.joined(inTime);

const local = a.spawn(Numbers);
const remote = b.resolve(Numbers, String(local));
const results: Record<string, unknown> = {};
/** Records the result of a function, or the name of its error. */
const attempt = async (name: string, act: () => unknown) => {
  results[name] = await (async () => act())().catch((error: Error) => error.name);
};

await attempt("calls", async () => [await local.next(), await remote.next()]);
await attempt("sent", async () => ((await remote.echo({ ref: local })) as { ref: typeof local }).ref.next());
await attempt("options", () => other.withOptions(remote, { timeoutMs: 30_000 }).next());
await attempt("error", () => remote.fail().catch((error: unknown) => error instanceof Far));
await attempt("found", async () => {
  const key = other.receptionKey<Numbers>("numbers");
  a.receptionist.register(key, local);
  for await (const [found] of b.receptionist.listing(key))
    if (found !== undefined) return String(found) === String(local);
  return false;
});
await attempt("singleton", () => [a, b, c].map((each) => each.singleton.host("numbers", Numbers))[0]?.next());

const { host, id, port, system } = c.cluster.self;
const node = new other.UniqueNode(system, host, port, id);
await attempt("waited", async () => (await a.cluster.waitFor([node], "up", inTime)).length);
await attempt("elsewhere", () => a.cluster.join(new other.Node("another", host, port), { maxAttempts: 1 }));
await attempt("stopped", async () => {
  const stopped = new Promise((resolve) => b.watchTermination(remote, ({ reason }) => resolve(reason)));
  // This call follows the watch on the same connection, so the watch is registered afterwards.
  await remote.next();
  await a.stopActor(local);
  return [await stopped, await remote.next().catch((error: unknown) => other.isActorError(error) && error.code)];
});
await attempt("down", () => a.cluster.down(node));
await Promise.all([a, b, c].map((each) => each.shutdown()));
console.log(JSON.stringify({ ...results, errors: [...errors] }));

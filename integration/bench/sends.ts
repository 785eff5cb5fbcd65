/** Counts the bytes that sends commit, in virtual time: a fan-out, and a backlog that drains through crashes. */
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number } from "./lib/options.ts";
import { verdicts } from "./lib/verdicts.ts";

const OPTIONS = {
  receivers: number("receivers of the large fan-out", { usual: 10_000, quick: 6_000 }),
  backlog: number("sends in the long backlog", { usual: 100_000, quick: 50_000 }),
  quick: flag("fewer sends"),
};
/** The number of sends that one call adds to a backlog. */
const PER_CALL = 1_000;
const TEXT = "x".repeat(100);
const PATIENCE_MS = 600_000;

class Feed extends DistributedActor.with("post", "take") {
  post(receivers: number, from: number, to: number): void {
    for (let key = 0; key < receivers; key++) {
      const reader = this.context.storage.send(this.context.entity<Feed>("reader", `${key}`));
      for (let at = from; at < to; at++) reader.take(at, TEXT);
    }
  }

  take(at: number, _text: string): void {
    const { storage } = this.context;
    storage.set("next", at === (storage.get("next") ?? 0) ? at + 1 : -1);
  }
}

/** The receivers get their hosts after all sends are stored. @returns the kilobytes for each send */
async function measure(receivers: number, each: number, crashes: number): Promise<number> {
  await using world = new SimulatedCluster({ seed: 1, backend: true });
  const { clock, store } = world;
  const systems: ClusterSystem[] = [];
  while (systems.length < 2 * crashes + 1) systems.push(await world.start());
  const feeds = () => entities(world.running[0] as ClusterSystem).proxy("feed", Feed);
  const hostReaders = () => systems.map((system) => entities(system).host("reader", { actor: Feed, store: true }));
  for (const system of systems) {
    entities(system).host("feed", { actor: Feed, store: true });
    entities(system).proxy("reader", Feed);
  }
  await clock.advance(10_000);
  let bytes = 0;
  store.onWrite = ({ collection, state }) => {
    if (/feed|reader/.test(collection)) bytes += state?.length ?? 0;
  };
  const stateOf = (type: string, key: string) => store.read({ collection: `simulated/${type}`, key })?.state;
  const nextOf = (key: number): number => JSON.parse(stateOf("reader", `${key}`) ?? "{}").values?.next ?? 0;
  for (let from = 0; from < each; from += PER_CALL)
    await clock.settle(
      feeds()
        .get("star")
        .post(receivers, from, Math.min(from + PER_CALL, each)),
    );
  hostReaders();
  for (let crash = 1; crash <= crashes; crash++) {
    await clock.until(() => nextOf(0) >= (crash * each) / (crashes + 1), PATIENCE_MS);
    const readers = entities(world.running[0] as ClusterSystem).proxy("reader", Feed);
    const owner = crash % 2 === 1 ? feeds().ownerOf("star") : readers.ownerOf("0");
    world.kill(systems.find(({ cluster }) => `${cluster.self}` === owner) as ClusterSystem);
  }
  await clock.until(() => stateOf("feed", "star") == null, PATIENCE_MS);
  const what = `${each} × ${receivers} receivers, ${crashes} crashes`;
  const isRight = Array.from({ length: receivers }, (_, key) => nextOf(key)).every((next) => next === each);
  const kilobytes = bytes / receivers / each / 1_000;
  verdicts.isSo(`${what}: each send has arrived once and in order`, isRight);
  verdicts.report("committed for each send", kilobytes, " kB");
  return kilobytes;
}

await benchmark(OPTIONS, async ({ backlog, receivers }) => {
  const fanOut = (await measure(receivers, 1, 0)) / (await measure(receivers / 10, 1, 0));
  verdicts.atMost("a send in the large fan-out, against a tenth of it", fanOut, 1.5, "×");
  const waiting = (await measure(1, backlog, 2)) / (await measure(1, backlog / 10, 2));
  verdicts.atMost("a send in the long backlog, against a tenth of it", waiting, 1.5, "×");
});

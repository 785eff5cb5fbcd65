/** Lets nodes join another one, use it, and leave. Prints by how many bytes each of them has made the heap grow. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, receptionKey } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { topic } from "@rollcall/topics";

/** The number of members in each of two rounds. The first round warms the program up. */
const MEMBERS = Number(process.env.MEMBERS ?? 60);

// Otherwise the heap would also change with the code that V8 optimises or discards.
if (process.argv[2] === undefined)
  for (const flag of ["--max-optimized-bytecode-size=0", "--no-maglev", "--no-flush-bytecode"])
    setFlagsFromString(flag);
setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

class Counter extends DistributedActor.with("next") {
  #count = 0;

  next(): number {
    return ++this.#count;
  }

  onActivate(count = 0): void {
    this.#count = count;
  }

  onPassivate(): number {
    return this.#count;
  }
}
const COUNTERS = receptionKey<Counter>("counters");

async function start() {
  const system = await ClusterSystem.start("shop", (settings) => {
    settings.node.port = 0;
  });
  system.receptionist.register(COUNTERS, system.spawn(Counter));
  const singleton = system.singleton.host("counter", Counter);
  const keyed = entities(system).host("counter", Counter);
  const news = topic<number>(system, "news");
  void (async () => {
    for await (const _ of news.subscribe());
  })().catch(() => {});
  const use = async () => {
    const byKey = ["a", "b", "c", "d"].map((key) => keyed.get(key));
    await Promise.all([singleton, ...byKey, ...system.receptionist.lookup(COUNTERS)].map((each) => each.next()));
    await news.publish(1);
  };
  return { system, use };
}

/** In a process of their own, so that only the memory of the node that stays is measured. */
async function comeAndGo(address: string): Promise<void> {
  for (let member = 0; member < MEMBERS; member++) {
    const { system, use } = await start();
    await system.cluster.join(address);
    await system.cluster.joined();
    await use();
    process.send?.("joined");
    await once(process, "message");
    await system.shutdown();
  }
  process.disconnect?.();
}

/** The heap without compiled code, in bytes. */
async function heapBytes(): Promise<number> {
  let least = Number.POSITIVE_INFINITY;
  for (let round = 0; round < 8; round++) {
    await pause(20);
    collectGarbage();
    const spaces = getHeapSpaceStatistics().filter(({ space_name }) =>
      /^(old|new|large_object)_space/.test(space_name),
    );
    least = Math.min(
      least,
      spaces.reduce((sum, space) => sum + space.space_used_size, 0),
    );
  }
  return least;
}

async function stay(): Promise<void> {
  const { system, use } = await start();
  const heapAfterMembers = async () => {
    const others = fork(import.meta.filename, [system.cluster.self.address], { execArgv: [] });
    others.on("message", () => use().then(() => others.send("leave")));
    const [code] = await once(others, "exit");
    if (code !== 0) throw new Error(`The other nodes ended with ${code}.`);
    return await heapBytes();
  };
  const before = await heapAfterMembers();
  console.log(Math.round(((await heapAfterMembers()) - before) / MEMBERS));
  await system.shutdown();
}

await (process.argv[2] === undefined ? stay() : comeAndGo(process.argv[2]));

/**
 * A program for the first release. It calls the members of a system and of its actor runtime, including those that
 * are meant for the node, and prints the results and the names of all members as JSON.
 */
import { ClusterSystem } from "@rollcall/cluster";
import { ActorId, ActorRuntime, actorId, actorsOf, DistributedActor, receptionKey } from "@rollcall/cluster/actors";

class Counter extends DistributedActor.with("next") {
  #last = 0;

  next(): number {
    return ++this.#last;
  }
}

const results: Record<string, unknown> = {};
const errors: string[] = [];
const start = () =>
  ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.logger = { debug() {}, info() {}, warn() {}, error: (_, message) => void errors.push(message) };
  });
const codeOf = (error: unknown) => (error as { readonly code?: string }).code;

const [system, other] = await Promise.all([start(), start()]);
const { cluster } = system;
await cluster.join(other.cluster.self);
await cluster.waitFor({ atLeast: 2 });
const peer = await cluster.joined(other.cluster.self);
results.cluster = [[...cluster.membership].length, peer.status, cluster.explain().refusals.length];

const counter = system.spawn({ actor: Counter, name: "counter" });
const actors = system.actors((context) => new ActorRuntime(context));
const { deadLetters, receptionist, singletons } = actors;
results.runtime = [actors === actorsOf(system), actors.isRunning("counter"), await counter.next()];

// The receptionist.
const key = receptionKey<Counter>("counters");
let changes = 0;
receptionist.observe(key.id, () => changes++);
const registration = system.receptionist.register(key, counter);
const unregister = receptionist.registerName(key.id, "absent", "next");
receptionist.connected(peer.node.id);
results.receptionist = {
  found: system.receptionist.lookup(key).map((found) => actorId(found).name),
  isOrigin: receptionist.origins(key.id).includes(cluster.self.id),
  registered: receptionist.explain().registered.here,
  changes,
};
unregister();
registration.unregister();

// Singletons.
const allocation = { name: "here", choose: () => cluster.self };
results.singleton = await system.singleton.host("numbers", { actor: Counter, allocation }).next();
results.singletons = singletons.explain().map(({ name, waitingCalls }) => ({ name, waitingCalls }));

// Dead letters.
const letters = deadLetters[Symbol.asyncIterator]();
const first = letters.next();
const to = new ActorId(cluster.self, "absent");
deadLetters.publish(() => ({ to, method: "next", from: "a test", reason: "unknown-actor" }));
results.deadLetters = [(await first).value?.from, deadLetters.count];

// What the node tells its runtime.
const made = actors.refTo(to, { key: "next", make: () => counter });
actors.connectionLost("unknown node");
actors.connected(peer.node.id);
actors.onChange(({ kind }) => {
  results.change ??= kind;
});
actors.changed({ kind: "reachability", member: peer });
actors.reportFailure("counter", new Error("on purpose"));
results.node = [made === counter, errors.splice(0)];

const members = Object.entries({
  system,
  cluster,
  membership: cluster.membership,
  self: cluster.self,
  receptionist: system.receptionist,
  singleton: system.singleton,
  actors,
  "actors.deadLetters": deadLetters,
  "actors.receptionist": receptionist,
  "actors.singletons": singletons,
}).flatMap(([path, object]) => membersOf(object).map((name) => `${path}.${name}`));

// A runtime that hosts a singleton would wait until its node leaves.
await actorsOf(other).leave();
singletons.stop();
receptionist.stop();
deadLetters.end();
results.lastLetter = (await letters.next()).done;
actors.stop();
actors.receive(peer.node, new Uint8Array([3]));
results.afterStop = await counter.next().catch(codeOf);

await Promise.all([system.shutdown(), other.shutdown()]);
results.terminated = await system.terminated;
console.log(JSON.stringify({ results, members }));

/** The names of an object's own and inherited members. */
function membersOf(object: object | null): string[] {
  if (object === null || object === Object.prototype) return [];
  return [...Reflect.ownKeys(object).map(String), ...membersOf(Object.getPrototypeOf(object))];
}

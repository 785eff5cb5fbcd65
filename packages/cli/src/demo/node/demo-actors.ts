import type { ClusterSystem } from "@rollcall/cluster";
import {
  type ActorRef,
  actorId,
  DistributedActor,
  isActorError,
  receptionKey,
  type SingletonHooks,
} from "@rollcall/cluster/actors";
import type { ReportBody } from "./messages.js";

type Reporter = (report: ReportBody) => void;

/** Runs on every node. */
class Greeter extends DistributedActor.with("greet") {
  readonly #address: string;

  constructor(address: string) {
    super();
    this.#address = address;
  }

  greet(whom: string): string {
    return `Hello ${whom}, this is ${this.#address}`;
  }
}

/** The cluster singleton. It counts the nodes that have joined, and keeps its count when it moves. */
class Tally extends DistributedActor.with("arrive") implements SingletonHooks<number> {
  readonly #report: Reporter;
  #count = 0;

  constructor(report: Reporter) {
    super();
    this.#report = report;
  }

  arrive(): number {
    return ++this.#count;
  }

  onActivate(count = 0): void {
    this.#count = count;
    this.#report({ kind: "hosts", count });
  }

  onPassivate(): number {
    this.#report({ kind: "rests" });
    return this.#count;
  }
}

const GREETERS = receptionKey<Greeter>("greeters");

/** Registers this node's greeter, calls and watches the greeters of all other nodes, and hosts the singleton. */
export async function runActors(system: ClusterSystem, report: Reporter): Promise<void> {
  const { address } = system.cluster.self;
  system.receptionist.register(GREETERS, system.spawn(Greeter, address));
  const tally = system.singleton.host("tally", Tally, report);
  void untilAnswered(() => tally.arrive());
  const met = new Set<string>();
  for await (const greeters of system.receptionist.listing(GREETERS)) {
    for (const greeter of greeters) {
      const { address: other } = actorId(greeter).node;
      if (other === address || met.has(String(greeter))) continue;
      met.add(String(greeter));
      void meet(greeter, other);
    }
  }

  async function meet(greeter: ActorRef<Greeter>, other: string): Promise<void> {
    system.watchTermination(greeter, ({ reason }) => report({ kind: "watch-fired", address: other, reason }));
    const answer = await untilAnswered(() => greeter.greet(address));
    if (answer !== undefined) report({ kind: "called", address: other, answer });
  }
}

/** Repeats calls that time out, as they may on a busy machine. @returns undefined if the call fails otherwise */
async function untilAnswered<Answer>(call: () => Promise<Answer>): Promise<Answer | undefined> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isActorError(error) || error.code !== "TIMED_OUT") return undefined;
    }
  }
}

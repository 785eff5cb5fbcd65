import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, isActorError, type SingletonHooks } from "@rollcall/cluster/actors";
import { type Invariant, type Scene, seededRandom } from "@rollcall/testkit";

/** The invariants of fencing tokens. */
export const FENCE_RULES = Object.freeze({
  neverBack: "work with a fence never goes back to an earlier owner",
  canWrite: "the owner can write with its fence where nodes agree",
});

/** The longest time between reading the fence and the arrival of the write, in milliseconds. */
const WRITE_MS = 2_000;
const PAUSE_MS = 1_000;
/** The share of writes after which the instance ends, as after an error. */
const LAST = 0.05;

/** A singleton that writes to a common store. Some writes arrive after the next instance has begun. */
class Writer extends DistributedActor.with("address") implements SingletonHooks {
  readonly system: ClusterSystem;
  readonly #program: FencedProgram;
  isActive = false;

  constructor(system: ClusterSystem, program: FencedProgram) {
    super();
    this.system = system;
    this.#program = program;
  }

  /** Undefined while the registry has not answered. */
  get fence(): number | undefined {
    try {
      return this.context.fence;
    } catch (error) {
      if (isActorError(error) && error.code === "NO_FENCE") return undefined;
      throw error;
    }
  }

  address(): string {
    return this.system.cluster.self.address;
  }

  onActivate(): void {
    this.isActive = true;
    this.#program.write(this);
  }

  override onStop(): void {
    this.isActive = false;
  }

  /** Ends this instance. The next one may begin before the last writes of this one arrive. */
  giveUp(): void {
    if (this.isActive) void this.context.stop();
  }
}

/** Every node hosts a singleton whose writes are accepted by a store if their fence is the highest so far. */
export class FencedProgram {
  readonly #random: () => number;
  readonly #writers = new Set<Writer>();
  /** All writers whose writes were accepted, and the last one. */
  readonly #accepted = new Set<Writer>();
  #last: Writer | undefined;
  #highest = 0;
  #violation: string | undefined;
  #scene: Scene | undefined;

  constructor(seed: number) {
    this.#random = seededRandom(`${seed} fences`);
  }

  get invariants(): Invariant[] {
    return [
      { name: FENCE_RULES.neverBack, check: () => this.#violation },
      { name: FENCE_RULES.canWrite, settles: (scene) => this.#findStuck(scene) },
    ];
  }

  start(system: ClusterSystem, scene: Scene): void {
    if (!scene.hasLeases) return;
    this.#scene = scene;
    system.singleton.host("writer", Writer, system, this);
  }

  /** Writes until the writer stops. */
  write(writer: Writer): void {
    const clock = this.#scene?.cluster.clockOf(writer.system);
    this.#writers.add(writer);
    const { fence } = writer;
    const isSlow = this.#random() < 0.2;
    clock?.schedule(this.#random() * (isSlow ? WRITE_MS : 10), () => {
      if (fence !== undefined) this.#store(writer, fence);
    });
    const isLast = this.#random() < LAST;
    clock?.schedule(this.#random() * PAUSE_MS, () => {
      if (isLast) writer.giveUp();
      else if (writer.isActive) this.write(writer);
    });
  }

  #store(writer: Writer, fence: number): void {
    if (fence < this.#highest) {
      // Another owner may have taken over. If not, the next instance can write.
      writer.giveUp();
      return;
    }
    this.#highest = fence;
    if (writer !== this.#last && this.#accepted.has(writer)) {
      const [now, before] = [writer, this.#last].map((each) => each?.system.cluster.self);
      this.#violation ??= `the store accepted a write of ${now} with the fence ${fence} after one of its successor on ${before}`;
    }
    this.#accepted.add(writer);
    this.#last = writer;
  }

  #findStuck({ cluster, hasLeases, running }: Scene): string | undefined {
    const canHost = running.some(({ cluster: { leader, membership, self } }) => {
      return leader !== undefined && membership.get(self.id)?.status === "up";
    });
    if (!hasLeases || !canHost) return undefined;
    const owner = [...this.#writers].find(({ isActive, system }) => isActive && cluster.isRunning(system));
    if (owner !== undefined && owner === this.#last) return undefined;
    return `${owner?.system.cluster.self ?? "no node"} owns the singleton, with the fence ${owner?.fence}, but the store has ${this.#highest}`;
  }
}

import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, type SingletonOptions } from "../../../src/index.js";

/** What the instances of one node do. */
interface Program {
  onCreate?: () => void;
  onActivate?: (context: { stop(): unknown }) => unknown;
  onPassivate?: () => unknown;
  onStop?: () => unknown;
}

const hang = () => new Promise<never>(() => {});
const fail = () => {
  throw new Error("no password");
};

class Clerk extends DistributedActor.with("next") {
  readonly #program: Program;
  readonly #version: string;
  #count = 0;

  constructor(program: Program, version: string, attempts: string[]) {
    super();
    this.#program = program;
    this.#version = version;
    attempts.push(version);
    program.onCreate?.();
  }

  async onActivate(count = 0): Promise<void> {
    this.#count = count;
    await this.#program.onActivate?.(this.context);
  }

  async onPassivate(): Promise<number> {
    await this.#program.onPassivate?.();
    return this.#count;
  }

  protected override async onStop(): Promise<void> {
    await this.#program.onStop?.();
  }

  protected override onWritesUndone(): void {}

  next(): string {
    return `${++this.#count} from ${this.#version}`;
  }
}

class Deployment extends Simulation {
  /** The version of each instance that was created. */
  readonly attempts: string[] = [];
  readonly #options: Partial<SingletonOptions<typeof Clerk>>;

  constructor(options: Partial<SingletonOptions<typeof Clerk>>) {
    super({ backend: true });
    this.#options = options;
  }

  async add(version: string, program: Program = {}): Promise<ClusterSystem> {
    const system = await this.start({ configure: ({ node }) => Object.assign(node, { version }) });
    await this.united(this.running, 60_000);
    // The node learns of the other hosts first.
    await this.clock.advance(1_000);
    system.singleton.host(
      "clerk",
      { ...this.#options, actor: Clerk, handsOverCache: true },
      program,
      version,
      this.attempts,
    );
    await this.clock.advance(500);
    return system;
  }

  call(from: ClusterSystem): Promise<string> {
    return this.clock.settle(from.singleton.proxy("clerk", Clerk).next().catch(String), 120_000);
  }
}

describe.each([
  ["without a store", {}],
  ["with a store", { store: true }],
] as const)("a singleton %s", (_, options) => {
  it.each<[string, Program, number]>([
    ["constructor throws", { onCreate: fail }, 0],
    ["onActivate throws", { onActivate: fail }, 0],
    ["onActivate stops it", { onActivate: (context) => void context.stop() }, 0],
    ["onActivate hangs", { onActivate: hang }, 60_000],
    ["onActivate and onStop hang", { onActivate: hang, onStop: hang }, 60_000],
  ])("returns with its state from a new host where its %s, and stays", async (_, program, waitMs) => {
    await using world = new Deployment(options);
    const old = await world.add("old");
    await world.call(old);
    await world.add("new", program);
    await world.clock.advance(waitMs);
    expect(world.attempts).toEqual(["old", "new", "old"]);
    await world.clock.advance(120_000);
    expect(await world.call(old)).toBe("2 from old");
    expect(world.attempts).toHaveLength(3);
  });

  it("is tried again on a host where it has failed when the other host leaves", async () => {
    await using world = new Deployment(options);
    const old = await world.add("old");
    await world.call(old);
    const program: Program = { onActivate: fail };
    const young = await world.add("new", program);
    program.onActivate = () => {};
    await world.clock.settle(old.shutdown());
    expect(await world.call(young)).toBe("2 from new");
  });

  it.each(["a", "b", "c"])("that fails everywhere moves rarely, and finds %s when that host recovers", async (good) => {
    await using world = new Deployment(options);
    let recovered = "";
    for (const name of ["a", "b", "c"]) await world.add(name, { onActivate: () => name === recovered || fail() });
    const caller = await world.start();
    await world.clock.advance(60_000);
    world.attempts.length = 0;
    await world.clock.advance(120_000);
    expect(world.attempts.length).toBeLessThan(135);
    expect(world.attempts.filter((name, at, all) => name !== all[at - 1]).length).toBeLessThanOrEqual(13);
    expect(await world.call(caller)).toContain("no password");
    recovered = good;
    await world.clock.advance(32_000);
    expect(await world.call(caller)).toBe(`1 from ${good}`);
  });

  it("stays on a failing host if its allocation accepts no other host", async () => {
    await using world = new Deployment({
      ...options,
      allocation: {
        name: "new only",
        choose: ({ candidates }) => candidates.find(({ attributes }) => attributes?.version === "new")?.node,
      },
    });
    const old = await world.add("old");
    await world.add("new", { onActivate: () => world.attempts.length > 2 || fail() });
    expect(await world.call(old)).toBe("1 from new");
  });

  it.each<[string, Program]>([
    ["onStop hangs", { onStop: hang }],
    ["onPassivate and onStop hang", { onPassivate: hang, onStop: hang }],
  ])("moves after one hookTimeoutMs, and no earlier, if its %s", async (_, program) => {
    await using world = new Deployment(options);
    await world.add("old", program);
    const young = await world.add("new");
    await world.clock.advance(59_000);
    expect(world.attempts).toEqual(["old"]);
    const since = world.clock.now();
    expect(await world.call(young)).toBe("1 from new");
    expect(world.clock.now() - since).toBeLessThan(1_000);
  });

  it("does not wait for a hanging onStop for longer than the old node takes to leave", async () => {
    await using world = new Deployment(options);
    const old = await world.add("old", { onStop: hang });
    await world.call(old);
    const young = await world.add("new");
    const since = world.clock.now();
    await world.clock.settle(old.shutdown(), 120_000);
    expect(await world.call(young)).toBe("2 from new");
    expect(world.clock.now() - since).toBeLessThan(11_000);
  });

  it("does not wait for a hanging onStop after the old process was killed", async () => {
    await using world = new Deployment(options);
    const old = await world.add("old", { onStop: hang });
    const young = await world.add("new");
    const since = world.clock.now();
    world.kill(old);
    await world.clock.until(() => world.attempts.includes("new"), 120_000);
    expect(await world.call(young)).toBe("1 from new");
    expect(world.clock.now() - since).toBeLessThan(7_000);
    // The killed process has left the timer of its hook.
    await world.clock.advance(60_000);
  });
});

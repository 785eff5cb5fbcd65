import type { ClusterSettings } from "@rollcall/cluster";
import { DistributedActor, receptionKey, wireType, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { WireTypes } from "../../../src/kernel/definition/wire-types.js";
import { snapshot } from "../../../src/kernel/values/snapshot.js";
import { ON_NEWEST, StoredWorld } from "../../support/stored-world.js";

class Money {
  #cents: number;

  constructor(cents = 0) {
    this.#cents = cents;
  }

  get cents(): number {
    return this.#cents;
  }

  set cents(cents: number) {
    this.#cents = cents;
  }
}

/** Arrives as an object that cannot be sent on. */
class Price extends Money {}
class Label {
  readonly #cents: number;

  constructor(cents: number) {
    this.#cents = cents;
  }

  get cents(): number {
    return this.#cents;
  }
}

class Row {
  cents = 0;
}

const TYPES = [
  wireType({ name: "Money", class: Money, encode: ({ cents }) => cents, decode: (cents: number) => new Money(cents) }),
  wireType({
    name: "Price",
    class: Price,
    encode: ({ cents }) => cents,
    decode: (cents: number) => new Label(cents) as never,
  }),
];

interface Amount {
  cents: number;
}

class Till extends DistributedActor.with("take", "count", "close") {
  close(): void {
    void this.context.stop();
  }

  async take({ cents }: Amount, workMs = 0): Promise<number> {
    if (workMs > 0) await sleep(this.context.clock, workMs);
    return cents;
  }

  async *count({ cents }: Amount): AsyncGenerator<number> {
    yield cents;
  }
}

function worldWith(configure?: (settings: ClusterSettings) => void): StoredWorld {
  return new StoredWorld(
    {},
    {
      configure(settings) {
        settings.actors.types = TYPES;
        configure?.(settings);
      },
    },
  );
}

/** Makes a call for each number, always with the same object, unless `amount` makes objects. */
function reusing<Result>(
  amount: Amount | (() => Amount),
  numbers: readonly number[],
  call: (amount: Amount) => Result,
): Result[] {
  return numbers.map((cents) => call(Object.assign(typeof amount === "function" ? amount() : amount, { cents })));
}

describe("a call sends the arguments that it had when it was made", () => {
  const NUMBERS = [1, 2, 3, 4, 5];
  const rows = (count: number) => Array.from({ length: count }, (_, id) => ({ id, name: "é".repeat(20) }));

  /** The calls wait in the mailbox of an entity when it moves, so its node refuses them. */
  async function refusedInMove(caller: "owner" | "other", amount: Amount | (() => Amount), isKeyed = false) {
    await using world = worldWith();
    const [first, other, second] = [await world.start(), await world.start(), await world.start()];
    const host = (system: typeof first) =>
      entities(system).host("till", { actor: Till, store: world.storeOf(system), placement: ON_NEWEST });
    await world.join([other], first);
    await world.join([second], first);
    const own = host(first);
    await world.outcome(own.get("a").take({ cents: 0 }));
    const till = (caller === "owner" ? own : entities(other).proxy("till", Till, { placement: ON_NEWEST })).get("a");
    await world.outcome(till.take({ cents: 0 }));
    const slow = withOptions(till, { timeoutMs: 60_000 });
    const calls = reusing(amount, NUMBERS, (each) =>
      (isKeyed ? withOptions(slow, { idempotencyKey: `k${each.cents}`, timeoutMs: 60_000 }) : slow).take(each, 3_000),
    );
    host(second);
    return await world.outcome(Promise.all(calls));
  }

  it.for<[string, Amount]>([
    ["a small object", { cents: 0 }],
    ["1,000 rows", Object.assign({ cents: 0 }, { rows: rows(1_000) })],
    ["a value that travels in parts", Object.assign({ cents: 0 }, { rows: rows(30_000) })],
    ["a registered type", new Money()],
    ["a type that decodes to another class", new Price()],
  ])("if another node refuses %s in a move", async ([, amount]) => {
    expect(await refusedInMove("other", amount)).toEqual(NUMBERS);
  });

  it("if another node refuses a call with an idempotency key in a move", async () => {
    expect(await refusedInMove("other", new Money(), true)).toEqual(NUMBERS);
  });

  it("if its own node refuses an unchanged object of a type that decodes to another class", async () => {
    expect(await refusedInMove("owner", () => new Price())).toEqual(NUMBERS);
  });

  it("if its own node refuses it in a move", async () => {
    expect(await refusedInMove("owner", new Money())).toEqual(NUMBERS);
  });

  it.for(["its own", "another"])("if a pool repeats it, because an actor of %s node has stopped", async (place) => {
    await using world = worldWith();
    const [first, second] = [await world.start(), await world.start()];
    await world.join([second], first);
    const key = receptionKey<Till>("tills");
    const [stopping, staying] = [first.spawn(Till), first.spawn(Till)];
    for (const till of [stopping, staying]) first.receptionist.register(key, till);
    await world.clock.advance(2_000);
    const pool = (place === "another" ? second : first).pool(key);
    await world.outcome(pool.take({ cents: 0 }));
    void (place === "another" ? second : first).resolve(Till, String(stopping)).close();
    const calls = reusing({ cents: 0 }, NUMBERS, (each) => pool.take(each, 100));
    expect(await world.outcome(Promise.all(calls))).toEqual(NUMBERS);
  });

  it("if an interceptor delays it", async () => {
    await using world = worldWith(({ actors }) => {
      actors.interceptors = [{ call: (_, next) => Promise.resolve().then(next) }];
    });
    const till = (await world.start()).spawn(Till);
    expect(await world.outcome(Promise.all(reusing(new Money(), NUMBERS, (each) => till.take(each))))).toEqual(NUMBERS);
  });

  it("if it is a stream, which opens with its first read", async () => {
    await using world = worldWith();
    const till = (await world.start()).spawn(Till);
    const streams = reusing(new Money(), [1, 2], (each) => till.count(each));
    expect(await world.outcome(Promise.all(streams.map((stream) => Array.fromAsync(stream))))).toEqual([[1], [2]]);
  });
});

it.for(["its own", "another"])(
  "a query of %s node that runs again does not see its changes to the arguments",
  async (place) => {
    await using world = worldWith();
    class Sums extends DistributedActor.with("close", { queries: ["sum"] }) {
      close(): void {
        void this.context.stop();
      }

      async sum(numbers: number[]): Promise<number> {
        let sum = 0;
        while (numbers.length > 0) sum += (numbers.pop() ?? 0) + (await sleep(world.clock, 100).then(() => 0));
        return sum;
      }
    }
    const [first, second] = [await world.start(), await world.start()];
    await world.join([second], first);
    const own = entities(first).host("sums", { actor: Sums, store: world.storeOf(first) });
    const sums = (place === "another" ? entities(second).proxy("sums", Sums) : own).get("a");
    await world.outcome(sums.sum([]));
    const sum = sums.sum([1, 2, 3, 4]);
    await world.clock.advance(150);
    await world.outcome(sums.close());
    expect(await world.outcome(sum)).toBe(10);
  },
);

it("an argument whose getter throws rejects its call to an entity of another node", async () => {
  await using world = worldWith();
  const { boxes } = await world.add();
  await world.add();
  await world.outcome(boxes.get("a").add());
  const amount = {
    get cents(): number {
      throw new Error("not loaded");
    },
  };
  expect(await world.outcome(boxes.get("a").add(amount as never))).toBe("NOT_SENDABLE");
  expect(await world.outcome(boxes.get("a").add())).toBe(2);
});

describe("a result that waits for its commit", () => {
  async function resultsOf(balance: Amount, calls: number): Promise<number[]> {
    await using world = worldWith();
    const { boxes } = await world.add();
    const deposit = () =>
      world.call(boxes.get("a"), (storage) => {
        storage.set("cents", ++balance.cents);
        return balance;
      });
    return (await world.clock.settle(Promise.all(Array.from({ length: calls }, deposit)))).map(({ cents }) => cents);
  }

  it.for<[string, Amount]>([
    ["an object of a registered class", new Money()],
    ["an object of a class with public fields", new Row()],
    ["an object without a prototype", Object.assign(Object.create(null), { cents: 0 })],
  ])("shows no later change of %s", async ([, balance]) => {
    expect(await resultsOf(balance, 3)).toEqual([1, 2, 3]);
  });

  it("arrives if its type decodes to another class", async () => {
    expect(await resultsOf(new Price(), 1)).toEqual([1]);
  });

  it("shares the values of Temporal, which cannot change", () => {
    const day = Temporal.PlainDate.from("2027-01-09");
    expect(snapshot({ day }, new WireTypes([])).day).toBe(day);
  });
});

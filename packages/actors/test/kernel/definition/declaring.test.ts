import { describe, expect, it } from "vitest";
import { z } from "zod";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { type ActorRef, DistributedActor, distributed, type StandardSchema } from "../../../src/index.js";
import { Confused, DecoratedGreeter, PoliteGreeter } from "../../support/greeter.decorated.js";
import { Greeter } from "../../support/greeter.js";

/** Runs a function with a node, until both have settled. */
async function alone(run: (simulation: Simulation, system: Awaited<ReturnType<Simulation["start"]>>) => unknown) {
  await using simulation = new Simulation();
  await run(simulation, await simulation.start());
}

describe("actor classes", () => {
  it("decorators can mark distributed methods", () =>
    alone(async (simulation, system) => {
      const greeter = system.spawn(DecoratedGreeter);
      expect(await simulation.clock.settle(greeter.greet("you"))).toBe("Hello, you");
      expect(await simulation.clock.settle(greeter.count())).toBe(1);
      expect("secret" in greeter).toBe(false);
    }));

  it("an override of a marked method is marked", () =>
    alone(async (simulation, system) => {
      const greeter: ActorRef<DecoratedGreeter> = system.spawn(PoliteGreeter);
      expect(await simulation.clock.settle(greeter.greet("you"))).toBe("Hello, you, if I may");
      expect(await simulation.clock.settle(greeter.count())).toBe(1);
    }));

  it.each([
    ["marks a method that is missing in with(…)", Confused, /Confused marks bye as distributed, but does not name it/],
    [
      "names a method that does not exist",
      class Forgetful extends (DistributedActor.with("greet") as new () => DistributedActor<never>) {},
      /Forgetful says that greet is distributed, but has no method of that name/,
    ],
    ["has no distributed methods", class Mute extends DistributedActor {}, /Mute has no distributed methods/],
    [
      "has a method with a reserved name",
      class Thenable extends (DistributedActor.with("then") as new () => DistributedActor<never>) {
        // biome-ignore lint/suspicious/noThenProperty: that is what is refused
        then(): void {}
      },
      /Thenable cannot have a distributed method called then/,
    ],
    [
      "has a method whose name cannot be sent",
      class Odd extends DistributedActor.with("grüße") {
        grüße(): void {}
      },
      /Odd cannot have a distributed method called grüße/,
    ],
    [
      "has parameters for a method that is not distributed",
      class Odd extends DistributedActor.with("greet") {
        static readonly parameters = { great: [] };
        greet(): void {}
      },
      /Odd gives parameters for great, which is not distributed/,
    ],
    [
      "has parameters that are not schemas",
      class Odd extends DistributedActor.with("greet") {
        static readonly parameters = { greet: ["text"] };
        greet(): void {}
      },
      /Odd gives greet parameters that are not all Standard Schemas/,
    ],
    [
      "has parameters that are not in a list",
      class Odd extends DistributedActor.with("greet") {
        static readonly parameters = { greet: {} };
        greet(): void {}
      },
      /Odd gives greet parameters that are not a list/,
    ],
    [
      "names its methods in a list",
      class Odd extends DistributedActor.with(["greet"] as never) {
        greet(): void {}
      },
      /Odd gives DistributedActor.with\(…\) a list of 1/,
    ],
  ])("a class is refused if it %s", (_, actor, why) =>
    alone((_simulation, system) => {
      const wrong = expect.objectContaining({ code: "INVALID_ACTOR", message: expect.stringMatching(why) });
      expect(() => system.spawn(actor as never)).toThrow(wrong);
      expect(() => system.resolve(actor as never, `${system.cluster.self}/x`)).toThrow(wrong);
    }),
  );

  it("a class must extend DistributedActor", () =>
    alone((_simulation, system) => {
      const { receptionist, singleton } = system;
      for (const actor of [Map, () => {}, undefined, null, "Greeter", {}, { actor: Map }, new Greeter()]) {
        const wrong = expect.objectContaining({
          code: "INVALID_ACTOR",
          message: expect.stringMatching(/is neither a class that extends DistributedActor/),
        });
        expect(() => Reflect.apply(system.spawn, system, [actor])).toThrow(wrong);
        expect(() => Reflect.apply(system.resolve, system, [actor, ""])).toThrow(wrong);
        expect(() => Reflect.apply(singleton.host, singleton, ["any", actor])).toThrow(wrong);
        expect(() => Reflect.apply(singleton.proxy, singleton, ["any", actor])).toThrow(wrong);
        expect(() => Reflect.apply(receptionist.lookup, receptionist, [actor])).toThrow(wrong);
      }
      // @ts-expect-error: it does not
      expect(() => system.spawn(Map)).toThrow("Map");
    }));

  it("the compiler checks the distributed methods of a class", () => {
    const check = async (greeter: ActorRef<Greeter>, system: Parameters<Parameters<typeof alone>[0]>[1]) => {
      const text: string = await greeter.greet("you");
      const nothing = await greeter.nothing();
      // @ts-expect-error: what it returns is a promise
      const early: string = greeter.greet("you");
      // @ts-expect-error: it is not distributed
      await greeter.secret();
      // @ts-expect-error: nor is a field of the class
      greeter.release();
      // @ts-expect-error: nor what every actor has
      greeter.context;
      // @ts-expect-error: it takes a text
      await greeter.greet(1);
      // @ts-expect-error: it takes one
      await greeter.greet();
      // @ts-expect-error: a reference is not the actor
      const actor: Greeter = greeter;
      // @ts-expect-error: the constructor takes a text
      system.spawn(Greeter, 1);
      system.spawn({ actor: Greeter, name: "greeter" }, "Hello");
      // @ts-expect-error: the constructor takes a text here as well
      system.spawn({ actor: Greeter }, 1);
      return [text, nothing, early, actor];
    };
    expect(check).toBeTypeOf("function");

    class Named extends DistributedActor.with("greet", "missing") {
      greet(): void {}
    }
    class Hidden extends DistributedActor.with("greet") {
      protected greet(): void {}
    }
    const refused = (system: Parameters<Parameters<typeof alone>[0]>[1]) => {
      // @ts-expect-error: a name without a method
      system.spawn(Named);
      // @ts-expect-error: a method that is not public
      system.spawn(Hidden);
      // @ts-expect-error: nor can they be resolved
      system.resolve(Named, "");
    };
    expect(refused).toBeTypeOf("function");
  });

  it("the compiler refuses methods with parameters or results that cannot be sent", () => {
    interface Tree {
      readonly parent: Tree | undefined;
      readonly children: readonly Tree[];
    }
    class Money {
      cents = 1n;
      add(other: Money): void {
        this.cents += other.cents;
      }
    }
    class Sends extends DistributedActor.with("all", "several", "any", "nothing") {
      all(
        _tree: Tree,
        _money: Money,
        _by: ActorRef<Greeter>,
        _at?: Date,
        _bytes?: Uint8Array | Map<string, Set<bigint>>,
      ): void {}
      async several(..._texts: string[]): Promise<readonly Tree[]> {
        return [];
      }
      // biome-ignore lint/suspicious/noExplicitAny: any may be anything
      any(_value: any, _other: unknown): any {}
      nothing(): never {
        throw new Error();
      }
    }
    class Callback extends DistributedActor.with("watch") {
      watch(_listener: (text: string) => void): void {}
    }
    class Signal extends DistributedActor.with("wait") {
      wait(_options: { readonly signal?: AbortSignal }): void {}
    }
    class Late extends DistributedActor.with("list") {
      list(): { readonly items: Promise<string>[] } {
        return { items: [] };
      }
    }
    class Stream extends DistributedActor.with("read") {
      async *read(): AsyncGenerator<() => void> {}
    }
    const check = (system: Parameters<Parameters<typeof alone>[0]>[1]) => {
      system.spawn(Sends);
      // @ts-expect-error: a function
      system.spawn(Callback);
      // @ts-expect-error: a signal among options
      system.spawn({ actor: Signal });
      // @ts-expect-error: promises in a result
      system.singleton.host("late", Late);
      // @ts-expect-error: functions that a generator yields
      system.resolve(Stream, "");
    };
    expect(check).toBeTypeOf("function");
  });

  it("the compiler checks which methods are marked", () => {
    const mark = distributed();
    const context = { kind: "method", name: "greet", static: false } as unknown;
    type Context<Name> = ClassMethodDecoratorContext<DecoratedGreeter> & {
      readonly name: Name;
      readonly static: false;
    };
    const marks = () => {
      mark(DecoratedGreeter.prototype.greet, context as Context<"greet">);
      // @ts-expect-error: not among those that the class names
      mark(DecoratedGreeter.prototype.secret, context as Context<"secret">);
    };
    expect(marks).toBeTypeOf("function");
  });
});

/** An asynchronous schema of a library. */
const slow: StandardSchema<string> = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: async (value) =>
      value === "" ? { issues: [{ message: "is empty" }] } : { value: String(value).toUpperCase() },
  },
};

describe("parameters with schemas", () => {
  class Till extends DistributedActor.with("pay", "later") {
    static readonly parameters = {
      pay: [z.object({ cents: z.number().int().positive(), note: z.string().default("none") }), z.string().optional()],
      later: [slow],
    };

    pay(amount: { cents: number; note?: string }, by?: string): string {
      return `${amount.cents} ${amount.note} ${by}`;
    }

    later(value: string): string {
      return value;
    }
  }

  it("valid arguments reach the method as the schemas return them", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const till = a.spawn(Till);
    const remote = b.resolve(Till, String(till));
    for (const ref of [till, remote]) {
      expect(await simulation.clock.settle(ref.pay({ cents: 5 }))).toBe("5 none undefined");
      expect(await simulation.clock.settle(ref.later("a"))).toBe("A");
    }
  });

  it("invalid arguments are refused with the reason and the path", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const till = a.spawn(Till);
    const remote = b.resolve(Till, String(till));
    for (const ref of [till, remote]) {
      const error = await simulation.clock.settle(ref.pay({ cents: -5 }).catch((thrown: unknown) => thrown));
      expect(error).toMatchObject({ code: "INVALID_ARGUMENTS", method: "pay" });
      expect((error as Error).message).toMatch(/Argument 1 of pay .* cents: /);
      const late = await simulation.clock.settle(ref.later("").catch((thrown: unknown) => thrown));
      expect(late).toMatchObject({ code: "INVALID_ARGUMENTS", message: expect.stringContaining("is empty") });
    }
  });
});

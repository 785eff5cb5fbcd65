import { runInNewContext } from "node:vm";
import { errorType, wireType } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { diagnosedWorld, LAYOUTS } from "../../support/diagnosed-world.js";

class Zone {
  readonly offset = 1;
}

class DateTime {
  readonly zone = new Zone();
  toJSON(): string {
    return "noon";
  }
}

class Money {
  readonly #cents = 500;
  readonly currency = "EUR";
  get cents(): number {
    return this.#cents;
  }
}

class Tally extends Map<string, number> {
  add(name: string): void {
    this.set(name, 1);
  }
}

class NotFound extends Error {
  readonly id = new DateTime();
}

describe.each(LAYOUTS)("with %s", (layout) => {
  describe.each(["argument", "result", "stream", "storage"] as const)("in the %s", (way) => {
    it.each(Object.entries({ DateTime, Money, Tally }))("a %s is refused, with its place", async (_, Class) => {
      await using world = await diagnosedWorld(layout);
      const { actor, entity } = world.refs;
      const value = { lines: [{ due: new Class() }] };
      const script = world.script(() => value);
      const pass: () => Promise<unknown> = {
        argument: () => actor.run(value as never),
        result: () => actor.run(script),
        stream: () => actor.follow().next(),
        storage: () => world.call(entity, (storage) => storage.set("value", value)),
      }[way];
      const { code, message, remote } = await world.failure(pass());
      expect(remote?.code ?? code).toBe("NOT_SENDABLE");
      expect(message).toContain(
        `lines[0].due: An object of the class ${Class.name} would lose its class. Add wireType(`,
      );
    });
  });

  it("values that keep their classes, or have only public fields, pass without a warning", async () => {
    const type = wireType({ name: "time", class: DateTime, encode: () => 0, decode: () => new DateTime() });
    await using world = await diagnosedWorld(layout, { types: [type] });
    const foreign = runInNewContext("({ at: new Date(), all: new Set([/a/, new ArrayBuffer(1), new TypeError()]) })");
    const kept = [new DateTime(), Buffer.of(1), Object.create(null), foreign, world.b];
    await world.run(world.refs.entity, (storage) => storage.set("kept", kept));
    expect(await world.run(world.refs.entity, () => [kept, new Zone()])).toMatchObject([{}, { offset: 1 }]);
    expect(world.logged).toEqual([]);
  });

  it("a registered error keeps its class although one of its fields loses its own", async () => {
    await using world = await diagnosedWorld(layout, { types: [errorType(NotFound)] });
    const error = await world.failure(world.call(world.refs.entity, () => Promise.reject(new NotFound())));
    expect(error).toBeInstanceOf(NotFound);
    expect(error).toMatchObject({ id: "noon" });
  });

  it("an error is stored although its cause loses a class, and one warning names that class", async () => {
    await using world = await diagnosedWorld(layout);
    const failed = () => new Error("the webhook failed", { cause: { at: new DateTime() } });
    for (const name of ["first", "second"])
      await world.run(world.refs.entity, (storage) => storage.set(name, failed()));
    expect(world.logged).toEqual([{ class: "DateTime", message: expect.stringMatching(/toJSON.*wireType/) }]);
  });
});

import { runInNewContext } from "node:vm";
import { errorType, wireType, withOptions } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { ZodError, ZodRealError, z } from "zod";
import { diagnosedWorld } from "../../support/diagnosed-world.js";

class Refused extends Error {
  code: unknown = "NO_FUNDS";
}

class HttpError extends Error {
  code = "BAD_GATEWAY";
  headers = { authorization: "hunter2" };
}

class Described extends Error {
  code = "DESCRIBED";
  toJSON(): object {
    return { says: this.code };
  }
}

type World = Awaited<ReturnType<typeof diagnosedWorld>>;

const WAYS = {
  "to another node": (world: World, value: unknown) => world.run(world.refs.entity, () => value),
  "through the storage": (world: World, value: unknown) =>
    world.run(world.refs.entity, (storage) => {
      storage.set("value", value);
      return storage.get("value");
    }),
  "through a receipt": (world: World, value: unknown) => {
    const once = withOptions(world.refs.entity, { idempotencyKey: "first" });
    const script = world.script(() => value);
    return world.clock.settle(once.run(script).then(() => once.run(script)));
  },
};

describe.each(Object.entries(WAYS))("an error that goes %s as a value", (_, pass) => {
  it("keeps its code without a warning", async () => {
    await using world = await diagnosedWorld("two nodes");
    const errors = [
      new Refused("a string"),
      Object.assign(new TypeError("a number"), { code: 0 }),
      new DOMException("a getter", "AbortError"),
      Object.assign(new AggregateError([new Refused()], "several"), { code: "MANY" }),
      new Refused("a lone surrogate: \ud800"),
      runInNewContext('Object.assign(new Error("another realm"), { code: "FAR" })'),
      new Error("a cause", { cause: new Refused() }),
    ];
    const arrived = (await pass(world, errors)) as (AggregateError & { code?: unknown })[];
    expect(arrived.map(({ code }) => code)).toEqual(["NO_FUNDS", 0, 20, "MANY", "NO_FUNDS", "FAR", undefined]);
    expect(arrived.map(String)).toEqual(errors.map(String));
    expect([arrived[3]?.errors[0], arrived[6]?.cause]).toMatchObject([{ code: "NO_FUNDS" }, { code: "NO_FUNDS" }]);
    expect(Object.hasOwn(arrived[6] ?? {}, "code")).toBe(false);
    expect(world.logged).toEqual([]);
  });

  it("keeps its numbers and flags without a warning", async () => {
    await using world = await diagnosedWorld("two nodes");
    const fields = { status: 402, isFinal: false };
    const [arrived] = (await pass(world, [Object.assign(new Error("declined"), fields)])) as Error[];
    expect([String(arrived), { ...arrived }, world.logged]).toEqual(["Error: declined", fields, []]);
  });

  it("loses its other fields, and one warning names them without their values", async () => {
    await using world = await diagnosedWorld("two nodes");
    const [arrived] = (await pass(world, [new HttpError(), new HttpError()])) as Error[];
    expect({ ...arrived }).toEqual({ code: "BAD_GATEWAY" });
    expect(world.logged).toEqual([
      { class: "HttpError", message: expect.stringMatching(/: headers\. Add errorType\(HttpError\)/) },
    ]);
    expect(JSON.stringify(world.logged)).not.toContain("hunter2");
  });

  it("gets the warning even if earlier errors of its class had nothing to lose", async () => {
    await using world = await diagnosedWorld("two nodes");
    const odd = Object.assign(new Refused(), { code: { nested: true } });
    await pass(world, [new Error(), new Refused(), Object.assign(new Error(), { path: "/orders" }), odd]);
    expect(world.logged).toEqual([
      { class: "Error", message: expect.stringMatching(/: path\. Pass these fields as plain data/) },
      { class: "Refused", message: expect.stringContaining(": code.") },
    ]);
  });

  it("keeps all fields without a warning if its class is registered", async () => {
    await using world = await diagnosedWorld("two nodes", { types: [errorType(HttpError)] });
    const [arrived] = (await pass(world, [new HttpError()])) as Error[];
    expect(arrived).toBeInstanceOf(HttpError);
    expect({ ...arrived }).toEqual({ ...new HttpError() });
    expect(world.logged).toEqual([]);
  });

  it("arrives although the getter of its code throws", async () => {
    await using world = await diagnosedWorld("two nodes");
    const error = Object.defineProperty(new Error("odd"), "code", { get: () => expect.unreachable() });
    expect(await pass(world, [error])).toMatchObject([{ message: "odd" }]);
  });
});

it("an error with toJSON arrives on another node as the result of that", async () => {
  await using world = await diagnosedWorld("two nodes");
  expect(await world.run(world.refs.entity, () => [new Described()])).toEqual([{ says: "DESCRIBED" }]);
  expect(world.logged).toEqual([]);
});

describe("the arguments of calls with one idempotency key", () => {
  const repeat = async (first: unknown, second: unknown) => {
    await using world = await diagnosedWorld("two nodes");
    const once = withOptions(world.refs.entity, { idempotencyKey: "first" });
    const script = world.script(() => "done");
    const call = (value: unknown) => Reflect.apply(once.run, once, [script, value]) as Promise<unknown>;
    await world.clock.settle(call(first));
    return await world.clock.settle(call(second).catch(({ code }) => code));
  };

  it("are the same if only the code of an error differs, because stored receipts ignore it", async () => {
    expect(await repeat(new Error("no"), new Refused("no"))).toBe("done");
  });

  it.each(["USD", "Object", "Error", "Type", "Number", "Actor", "undefined"])(
    "differ if a field differs beside a field $ with the value %s",
    async ($) => {
      expect(await repeat({ $, cents: 1 }, { $, cents: 500 })).toBe("INVALID_ARGUMENTS");
      expect(await repeat({ price: { $, cents: 1 } }, { price: { $, cents: 500 } })).toBe("INVALID_ARGUMENTS");
      expect(await repeat({ $, cents: 1 }, { cents: 1, $ })).toBe("done");
    },
  );

  it("differ if a field of plain data differs that looks like the code of a stored error", async () => {
    const data = (code: number) => ({ $: "Error", value: { code } });
    expect(await repeat(data(1), data(2))).toBe("INVALID_ARGUMENTS");
  });
});

// zod/v4/classic/errors.js: `parse` throws a ZodRealError, whose prototype is not that of ZodError.
describe("the error of a schema of zod 4", () => {
  const parse = () => z.object({ age: z.number() }).parse({ age: "x" });
  const typeFor = (Class: typeof ZodError) =>
    wireType({ name: "zod", class: Class, encode: ({ issues }) => issues, decode: (all) => new ZodRealError(all) });

  it.each([ZodError, ZodRealError])("matches a wireType, which matches no other error (class %#)", async (Class) => {
    await using world = await diagnosedWorld("two nodes", { types: [errorType(Error), typeFor(Class)] });
    const error = await world.failure(world.call(world.refs.entity, parse));
    expect(error).toBeInstanceOf(ZodError);
    expect(error).toMatchObject({ issues: [{ path: ["age"] }] });
    const other = await world.failure(world.call(world.refs.entity, () => Promise.reject(new Refused("no"))));
    expect(other).not.toBeInstanceOf(ZodError);
    expect(other).toMatchObject({ code: "NO_FUNDS" });
  });

  it("counts as the same argument of a repeated call as before it was registered", async () => {
    const error = z.number().safeParse("x").error as ZodError;
    await using world = await diagnosedWorld("two nodes", { types: [typeFor(ZodError)] });
    const once = withOptions(world.refs.entity, { idempotencyKey: "first" });
    const script = world.script(() => "done");
    const unregistered = Object.assign(new Error(error.message), { name: error.name });
    for (const value of [unregistered, error])
      expect(await world.clock.settle(Reflect.apply(once.run, once, [script, value]))).toBe("done");
    expect(world.logged).toEqual([]);
  });

  it.each([[[]], [[errorType(ZodError)]]])(
    "is told to use wireType, which alone restores it (types %#)",
    async (types) => {
      await using world = await diagnosedWorld("two nodes", { types });
      const { message } = await world.failure(world.call(world.refs.entity, parse));
      expect(message).toContain('add wireType({ name: "ZodError", class: ZodError');
    },
  );
});

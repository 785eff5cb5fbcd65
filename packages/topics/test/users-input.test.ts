import { describe, expect, it } from "vitest";
import { nested } from "../../actors/test/support/nested.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { topic } from "../src/index.js";
import { readRelayRequest } from "../src/relay.js";
import { Reader } from "./support/reader.js";

const INVALID = expect.objectContaining({ code: "INVALID_OPTION" });

describe("the name of a topic", () => {
  it.each(["$pattern:", "$pattern:orders.", "$presence:staff"])("cannot be %s, also for a client", async (name) => {
    await using world = new Simulation();
    const system = await world.start();
    expect(() => topic(system, name)).toThrow(INVALID);
    expect(() => readRelayRequest(["publish", name, false, 1])).toThrow(INVALID);
  });

  it.each(["$", "$pattern", "$topics", "a$presence:"])("can be %s", async (name) => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    const reader = new Reader(topic(b, name).subscribe());
    await world.clock.advance(100);
    await world.clock.settle(topic(a, name).publish(1, { confirmed: true }));
    expect(reader.values).toEqual([1]);
  });
});

it("strings with lone surrogates reach another node unchanged, among other strings", async () => {
  await using world = new Simulation();
  const [a, b] = await world.form(2);
  const reader = new Reader(topic(b, "chat").subscribe());
  await world.clock.advance(100);
  const texts = ["hello", "hi \ud83d", "there", "\ude00", "\ud83d", "bye"];
  await world.clock.settle(Promise.all(texts.map((text) => topic(a, "chat").publish(text))));
  await world.clock.advance(100);
  expect(reader.values).toEqual(texts);
});

it("a later subscriber gets a last value of maxDepth, and a value that it could not get is refused", async () => {
  await using world = new Simulation();
  const [a, b] = await world.form(2);
  const status = topic(a, "status", { keepLast: true });
  await world.clock.settle(status.publish(nested(256)));
  await expect(status.publish([JSON.parse('{"__proto__":1}')])).rejects.toMatchObject({ code: "NOT_SENDABLE" });
  const reader = new Reader(topic(b, "status", { keepLast: true }).subscribe());
  await world.clock.advance(1_000);
  expect(reader.values).toEqual([nested(256)]);
});

it("a value that is too deep is refused with a code, and no node gets it", async () => {
  await using world = new Simulation();
  const [a, b] = await world.form(2);
  const readers = [a, b].map((system) => new Reader(topic(system, "chat").subscribe()));
  await world.clock.advance(100);
  await expect(topic(a, "chat").publish(nested(300))).rejects.toMatchObject({ code: "NOT_SENDABLE" });
  await world.clock.settle(topic(a, "chat").publish("next", { confirmed: true }));
  expect(readers.map(({ events }) => events.map(({ kind }) => kind))).toEqual([["message"], ["message"]]);
});

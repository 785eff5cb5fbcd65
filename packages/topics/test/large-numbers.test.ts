import { expect, it, vi } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { topic } from "../src/index.js";
import { Reader } from "./support/reader.js";

const age = vi.hoisted(() => ({ published: 0 }));

vi.mock("../src/publisher.js", async (original) => {
  const { Publisher } = await original<typeof import("../src/publisher.js")>();
  class OldPublisher extends Publisher {
    constructor(...[name, next, context]: ConstructorParameters<typeof Publisher>) {
      super(name, Math.max(next, age.published), context);
    }
  }
  return { Publisher: OldPublisher };
});

it.each([2 ** 31, 2 ** 32])("messages arrive in order and without a gap when their numbers pass %d", async (border) => {
  age.published = border - 3;
  await using simulation = new Simulation();
  const [a, b] = await simulation.form(2);
  const news = topic<number>(a, "news");
  const subscription = topic<number>(b, "news").subscribe();
  const reader = new Reader(subscription);
  await simulation.clock.settle(subscription.ready);
  for (const batch of [[1, 2], [3, 4], [5]]) {
    const confirmed = batch.map((value) => news.publish(value, { confirmed: true }));
    expect(await simulation.clock.settle(Promise.all(confirmed))).toEqual(batch.map(() => ({ nodes: 1 })));
  }
  expect([reader.values, reader.missed]).toEqual([[1, 2, 3, 4, 5], 0]);
});

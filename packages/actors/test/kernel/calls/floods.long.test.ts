import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { noDowning } from "../../../../cluster/src/index.js";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";

class Sink extends DistributedActor.with("take") {
  take(bytes: Uint8Array): number {
    return bytes.length;
  }
}

describe("two nodes that send each other more than the other one acknowledges at a time", () => {
  it.each([
    ["beyond the window", { maxUnsentBytes: 32 * 1024 * 1024 }, 20, 900_000],
    ["up to the limit of what may wait", { maxUnsentBytes: 150 * 1024 }, 12, 20_000],
  ])("all calls are answered: %s", async (_, limits, calls, size) => {
    await using world = new Simulation();
    const configure = (settings: { association: object }) => void Object.assign(settings.association, limits);
    const [a, b] = await world.startMany(2, { configure });
    await world.join([b], a);
    await world.united([a, b]);
    const sinkA = b.resolve(Sink, String(a.spawn(Sink)));
    const sinkB = a.resolve(Sink, String(b.spawn(Sink)));
    const made = Array.from({ length: calls }, () => [sinkA, sinkB]).flat();
    const answers = Promise.all(made.map((sink) => sink.take(new Uint8Array(size))));
    expect(new Set(await world.clock.settle(answers))).toEqual(new Set([size]));
  });

  it("messages without an answer go on when few bytes may wait", async () => {
    await using world = new Simulation();
    const configure = (settings: { association: object }) =>
      void Object.assign(settings.association, { maxUnsentBytes: 64 * 1024 });
    const [a, b] = await world.startMany(2, { configure });
    await world.join([b], a);
    await world.united([a, b]);
    let received = 0;
    const port = { receive: () => void received++ };
    const send = actorsOf(a).connect("$flood", port);
    actorsOf(b).connect("$flood", port);
    for (let sent = 0; sent < 20; sent++) {
      expect(send(b.cluster.self.id, new Uint8Array(10_000))).toBe(true);
      await world.clock.advance(20);
    }
    expect(received).toBe(20);
  });
});

class Source extends DistributedActor.with("give", "giveLater") {
  #handled = 0;

  give(size: number): [number, Uint8Array] {
    return [++this.#handled, new Uint8Array(size)];
  }

  async giveLater(size: number): Promise<[number, Uint8Array]> {
    await undefined;
    return this.give(size);
  }
}

describe("calls whose results are larger together than what may wait to be sent", () => {
  const SIZE = 20_000;
  const CALLS = 200;
  const inOrder = Array.from({ length: CALLS }, (_, at) => at + 1);
  const startWorld = () =>
    new Simulation({
      configure: (settings) => {
        Object.assign(settings.association, { maxUnsentBytes: 10 * SIZE, bufferedBytes: 2 * SIZE });
        settings.downing = noDowning();
      },
    });

  it.each([
    ["give", false],
    ["giveLater", false],
    ["give", true],
  ] as const)("are all answered, in order: %s, reentrant: %s", async (method, reentrant) => {
    await using world = startWorld();
    const [a, b] = await world.form(2);
    const source = a.resolve(Source, String(b.spawn({ actor: Source, reentrant })));
    const answers = await world.clock.settle(Promise.all(inOrder.map(() => source[method](SIZE))));
    expect(answers.map(([number]) => number)).toEqual(inOrder);
  });

  it("are all answered if the connection is replaced meanwhile", async () => {
    await using world = startWorld();
    const [a, b] = await world.form(2);
    const hosts = [a.cluster.self.host, b.cluster.self.host] as const;
    class Breaking extends Source {
      override give(size: number): [number, Uint8Array] {
        const answer = super.give(size);
        if (answer[0] === 1) world.network.breakConnections(...hosts);
        return answer;
      }
      override async giveLater(size: number): Promise<[number, Uint8Array]> {
        await sleep(world.clock, 1);
        return this.give(size);
      }
    }
    world.network.impair({ latencyMs: [20, 20] });
    const source = a.resolve(Source, String(b.spawn(Breaking)));
    const answers = await world.clock.settle(Promise.all(inOrder.map(() => source.giveLater(SIZE))));
    expect(answers.map(([number]) => number)).toEqual(inOrder);
  });

  it("do not block other callers for long if their node stops reading, and the lost answers name the limit", async () => {
    await using world = startWorld();
    const [a, b, c] = await world.form(3);
    const id = String(b.spawn(Source));
    const patient = withOptions(a.resolve(Source, id), { timeoutMs: 60_000 });
    await world.clock.settle(patient.give(0));
    const outcomes = Promise.allSettled(inOrder.map(() => patient.give(SIZE)));
    await world.clock.advance(0);
    world.pause(a, 3_000);
    await world.clock.advance(100);
    const [number] = await world.clock.settle(c.resolve(Source, id).give(0));
    expect(number).toBe(CALLS + 2);
    const errors = (await world.clock.settle(outcomes)).flatMap((each) => ("reason" in each ? [each.reason] : []));
    expect(new Set(errors.map(({ code }) => code))).toEqual(new Set(["TIMED_OUT"]));
    expect(errors[0].message).toMatch(/handled the call.*maxUnsentBytes/);
  });
});

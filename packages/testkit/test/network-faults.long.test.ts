import { describe, expect, it } from "vitest";
import { FrameTrace } from "../src/frame-trace.js";
import { seededRandom } from "../src/seeded-random.js";
import { Link } from "./support/link.js";

describe("a lossy link", () => {
  it("delivers all frames in order, some of them at least 200 ms late", async () => {
    const [link, a, b] = await Link.open({ loss: 0.1, random: seededRandom(3) });
    const sent = Array.from({ length: 200 }, (_, at) => String(at));
    for (const text of sent) {
      a.send(text);
      await link.clock.advance(50);
    }
    await link.clock.advance(10_000);
    expect(b.heard).toEqual(sent);
    const late = b.arrivals.filter((at, index) => at - index * 50 > 150).length;
    // Frames behind a lost one wait for it.
    expect(late).toBeGreaterThan(20);
    expect(late).toBeLessThan(150);
  });

  it("can be limited to some hosts and ended again", async () => {
    const [link, a, b] = await Link.open();
    const undo = link.network.impair({ loss: 1 }, { from: ["a"], to: ["b"], direction: "one-way" });
    b.send("fine");
    await link.clock.advance(10);
    expect(a.heard).toEqual(["fine"]);
    undo();
    a.send("fine again");
    await link.clock.advance(10);
    expect(b.heard).toEqual(["fine again"]);
  });

  it("delays connecting by a second or more if one of the two segments is lost", async () => {
    const link = new Link({ loss: 0.3 });
    await link.listen();
    const { signal } = new AbortController();
    const transport = link.network.transport("a");
    const took = await link.clock.settle(
      Promise.all(
        Array.from({ length: 400 }, async () => {
          await transport.connect({ host: "b", port: 1 }, 600_000, signal);
          return link.clock.now();
        }),
      ),
      600_000,
    );
    // 1 - 0.7 × 0.7
    expect(took.filter((ms) => ms > 1_000).length / took.length).toBeCloseTo(0.51, 1);
  });
});

describe("a slow link", () => {
  it("has the given latency until it is repaired", async () => {
    const [link, a, b] = await Link.open();
    link.network.impair({ latencyMs: [500, 600] });
    const before = link.clock.now();
    a.send("slow");
    await link.clock.advance(2_000);
    expect((b.arrivals[0] as number) - before).toBeGreaterThanOrEqual(500);
    link.network.repair();
    a.send("fast");
    await link.clock.advance(10);
    expect(b.heard).toEqual(["slow", "fast"]);
  });
});

describe("a network that retransmits like TCP", () => {
  it("delivers frames on a cut link at the next attempt after it is healed", async () => {
    const [link, a, b] = await Link.open({ retransmits: true });
    const start = link.clock.now();
    link.network.cut(["a"], ["b"]);
    a.send("one", "two");
    await link.clock.advance(2_000);
    link.network.heal();
    await link.clock.advance(500);
    expect(b.heard).toEqual([]);
    await link.clock.advance(2_000);
    expect(b.heard).toEqual(["one", "two"]);
    // 200 + 400 + 800 + 1,600 ms.
    expect((b.arrivals[0] as number) - start).toBeGreaterThan(3_000);
  });

  it("closes a connection after a quarter of an hour without delivery", async () => {
    const [link, a, b] = await Link.open({ retransmits: true });
    link.network.cut(["a"], ["b"]);
    a.send("lost");
    await link.clock.advance(12 * 60_000);
    expect(a.heard).toEqual([]);
    await link.clock.advance(5 * 60_000);
    expect([a.heard, b.heard]).toEqual([["broken"], []]);
    // The other side notices when it sends something itself.
    link.network.heal();
    b.send("still there?");
    await link.clock.advance(100);
    expect(b.heard).toEqual(["broken"]);
    expect(link.network.connections).toBe(0);
  });
});

describe("a partition", () => {
  it("separates its groups, but not a host that is in none of them", async () => {
    const { network } = new Link();
    const heal = network.partition(["a", "b"], ["c"], ["d"]);
    const cut = (one: string, other: string) => network.isCut(one, other) && network.isCut(other, one);
    expect([cut("a", "b"), cut("a", "c"), cut("b", "d"), cut("c", "d"), cut("a", "x")]).toEqual([
      false,
      true,
      true,
      true,
      false,
    ]);
    network.cut(["a"], ["b"], "one-way");
    heal();
    expect([cut("a", "c"), network.isCut("a", "b"), network.isCut("b", "a")]).toEqual([false, true, false]);
  });
});

describe("a host without power", () => {
  it("does not answer, and its connections stay open on the other side", async () => {
    const [link, a] = await Link.open();
    link.network.powerOff("b");
    a.send("hello?");
    await link.clock.advance(60_000);
    expect(a.heard).toEqual([]);
    await expect(link.connect()).rejects.toMatchObject({ code: "CONNECT_TIMED_OUT" });
  });

  it("resets its former connections when it is back and the other side uses them", async () => {
    const [link, a] = await Link.open();
    link.network.powerOff("b");
    await link.clock.advance(1_000);
    await link.listen(link.network.transport("b"));
    await link.clock.advance(1_000);
    expect(a.heard).toEqual([]);
    a.send("are you the one I know?");
    await link.clock.advance(10);
    expect(a.heard).toEqual(["broken"]);
    expect(link.network.connections).toBe(0);
    const [again, there] = await link.connect();
    again.send("hello");
    await link.clock.advance(10);
    expect(there.heard).toEqual(["hello"]);
  });
});

describe("a frozen process", () => {
  it("can be connected to, and receives everything when it is thawed", async () => {
    const link = new Link();
    const process = link.clock.process();
    await link.listen(link.network.transport("b", process));
    process.freeze();
    const { signal } = new AbortController();
    const connecting = link.network.transport("a").connect({ host: "b", port: 1 }, 1_000, signal);
    const connection = await link.clock.settle(connecting);
    connection.handle({ onFrame: () => {}, onClose: () => {} });
    connection.send(Buffer.from("hello"));
    await link.clock.advance(10_000);
    expect(link.accepted).toEqual([]);
    process.thaw();
    await link.clock.advance(10);
    expect(link.accepted.map(({ heard }) => heard)).toEqual([["hello"]]);
  });

  it("has a limited backlog of incoming connections", async () => {
    const link = new Link();
    const process = link.clock.process();
    await link.listen(link.network.transport("b", process));
    process.freeze();
    const { signal } = new AbortController();
    const transport = link.network.transport("a");
    const attempts = Array.from({ length: 600 }, () =>
      transport.connect({ host: "b", port: 1 }, 500, signal).then(
        () => "connected",
        (error) => error.code,
      ),
    );
    const outcomes = await link.clock.settle(Promise.all(attempts));
    expect(outcomes.filter((outcome) => outcome === "connected")).toHaveLength(511);
    expect(outcomes.filter((outcome) => outcome === "CONNECT_TIMED_OUT")).toHaveLength(89);
  });

  it("finds its own attempt to connect timed out after a long pause, without a leaked connection", async () => {
    const link = new Link();
    await link.listen();
    const process = link.clock.process();
    const { signal } = new AbortController();
    const connecting = link.network.transport("a", process).connect({ host: "b", port: 1 }, 500, signal);
    const outcome = connecting.then(
      () => "connected",
      (error) => error.code,
    );
    process.freeze();
    await link.clock.advance(2_000);
    process.thaw("timers");
    await link.clock.advance(10);
    expect(await outcome).toBe("CONNECT_TIMED_OUT");
    expect(link.network.connections).toBe(0);
  });
});

describe("a connection with a full send buffer", () => {
  it("refuses frames until some of them have arrived", async () => {
    const [link, a] = await Link.open({ maxUnsentBytes: 10 });
    const send = (text: string) => a.connection.send(Buffer.from(text));
    expect([send("123456"), send("1234"), send("1")]).toEqual([true, true, false]);
    await link.clock.advance(10);
    expect(send("1")).toBe(true);
  });
});

describe("SimulatedNetwork", () => {
  it("counts all connection attempts by host, including failed ones", async () => {
    const [link] = await Link.open();
    const { signal } = new AbortController();
    const failing = link.network.transport("c").connect({ host: "missing", port: 1 }, 10, signal);
    await link.clock.settle(failing.catch(() => {}));
    expect(Object.fromEntries(link.network.dials)).toEqual({ a: 1, c: 1 });
  });

  it("records every delivered frame in the trace", async () => {
    const trace = new FrameTrace();
    const [link, a, b] = await Link.open({ trace });
    a.send("one", "two");
    b.send("three");
    await link.clock.advance(10);
    expect(trace.frames).toBe(3);
  });
});

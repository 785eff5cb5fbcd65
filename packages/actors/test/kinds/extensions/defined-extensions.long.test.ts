import { describe, expect, it, vi } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import {
  defineExtension,
  type ExtensionContext,
  type ExtensionListeners,
  type ExtensionPeer,
} from "../../../src/extension.js";
import { actorsOf } from "../../../src/internal.js";

const MIB = 1024 * 1024;

/** An extension that records what it hears. */
function recorder(listeners: ExtensionListeners = {}, version = 1) {
  return defineExtension({
    name: "recorder",
    version,
    start(context) {
      const messages: unknown[] = [];
      const losses: [unconfirmed: number, hasLeft: boolean][] = [];
      context.on({
        message: (message) => messages.push(message),
        gone: (_, count, hasLeft) => losses.push([count, hasLeft]),
        ...listeners,
      });
      return { context, messages, losses };
    },
  });
}

const peerOf = ({ context }: { readonly context: ExtensionContext }) => [...context.peers][0] as ExtensionPeer;
const range = (count: number) => Array.from({ length: count }, (_, at) => at);

async function pair(listeners?: ExtensionListeners) {
  const errors: object[] = [];
  const world = new Simulation({
    configure: (settings) => {
      settings.logger = { ...settings.logger, error: (details) => void errors.push(details) };
    },
  });
  const systems = await world.form(2);
  const of = recorder(listeners);
  const [a, b] = [of(systems[0]), of(systems[1])];
  await world.clock.settle(Promise.all([a.context.ready(), b.context.ready()]));
  return {
    world,
    clock: world.clock,
    systems,
    a,
    b,
    errors,
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

describe("the peers of an extension", () => {
  it("are the members that run it, with their versions, also if they begin later", async () => {
    await using world = new Simulation();
    const [a, b, c] = await world.form(3);
    const { context } = recorder()(a);
    recorder({}, 2)(b);
    await world.clock.settle(context.ready());
    const seen = () => [...context.peers].map(({ node, version }) => `${node.host} ${version}`);
    expect(seen()).toEqual(["10.0.0.2 2"]);
    recorder({}, 3)(c);
    await world.clock.settle(b.shutdown());
    expect(seen()).toEqual(["10.0.0.3 3"]);
  });

  it("are awaited like all members until they have responded, and get what was sent to them meanwhile", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(3);
    const { messages } = recorder()(b);
    const responded: string[] = [];
    const { context } = recorder({ responded: ({ node }) => responded.push(node.host) })(a);
    const message = { to: "" };
    for (const member of context.awaited) void context.send(member, Object.assign(message, { to: member.node.host }));
    await world.clock.advance(100);
    expect(responded.sort()).toEqual(["10.0.0.2", "10.0.0.3"]);
    expect(context.awaited.size).toBe(0);
    expect(messages).toEqual([{ to: "10.0.0.2" }]);
  });

  it("a system has one instance, and refuses another definition of the same name", async () => {
    await using world = new Simulation();
    const system = await world.start();
    const of = recorder();
    expect(of(system)).toBe(of(system));
    expect(() => recorder()(system)).toThrow(expect.objectContaining({ code: "NAME_TAKEN" }));
    expect(() => defineExtension({ name: "a b", version: 1, start() {} })).toThrow(/name is "a b"; it has to be/);
  });

  it("ready() fails if the system ends before it is up", async () => {
    await using world = new Simulation();
    const system = await world.start();
    const ready = recorder()(system)
      .context.ready()
      .catch((error) => error.code);
    await world.clock.settle(system.shutdown());
    expect(await ready).toBe("SHUT_DOWN");
  });
});

describe("the messages of an extension", () => {
  it("arrive if they are broadcast in its first moment, or right before a shutdown", async () => {
    await using world = new Simulation();
    const [staying, passing] = await world.form(2);
    const { messages } = recorder()(staying);
    await world.clock.advance(100);
    const { context } = recorder()(passing);
    context.on({ leave: () => context.broadcast({ at: "last" }) });
    const text = "x".repeat(1_000);
    for (const at of range(20_000)) void context.broadcast({ at, text });
    await world.clock.settle(passing.shutdown());
    expect(messages.map((message) => Object(message).at)).toEqual([...range(20_000), "last"]);
  });

  it("of 10 MB keep their place among small ones, and one above 64 MiB is refused at once", async () => {
    await using scene = await pair();
    const { a, b, clock } = scene;
    const large = { text: "漢".repeat(3_400_000) };
    for (const message of [1, large, 2]) void a.context.send(peerOf(a), message);
    expect(() => a.context.send(peerOf(a), Buffer.alloc(65 * MIB))).toThrow(
      expect.objectContaining({ code: "TOO_LARGE" }),
    );
    expect(() => a.context.broadcast({ close() {} })).toThrow(expect.objectContaining({ code: "NOT_SENDABLE" }));
    await clock.until(() => b.messages.length === 3);
    expect(b.messages).toEqual([1, large, 2]);
  });

  it("slow down a sender that awaits them while its peer is busy", async () => {
    await using scene = await pair();
    const { a, b, clock, systems, world } = scene;
    let sent = 0;
    world.pause(systems[1], 1_000);
    const sending = (async () => {
      for (; sent < 100; sent++) await a.context.send(peerOf(a), Buffer.alloc(100_000));
    })();
    await clock.advance(900);
    expect(sent).toBeLessThan(25);
    await clock.settle(sending);
    await clock.until(() => b.messages.length === 100);
  });

  it("are confirmed by one poll for all, and nothing is sent at rest", async () => {
    await using scene = await pair();
    const { a, clock, systems, world } = scene;
    await clock.advance(100);
    const posts = systems.map((system) => vi.spyOn(actorsOf(system) as unknown as { post(): unknown }, "post"));
    for (const at of range(200)) void a.context.send(peerOf(a), at);
    await clock.advance(10_000);
    expect(posts.map(({ mock }) => mock.calls.length)).toEqual([201, 1]);
    world.kill(systems[1]);
    await clock.until(() => a.losses.length > 0, 60_000);
    expect(a.losses).toEqual([[0, false]]);
  });

  it("delay a leave until they have arrived, which a request without a response does not", async () => {
    const leaveMs = async (act: (context: ExtensionContext, peer: ExtensionPeer) => Promise<unknown>) => {
      await using scene = await pair();
      const { a, clock, systems, world } = scene;
      world.pause(systems[1], 500);
      act(a.context, peerOf(a)).catch(() => {});
      const begun = clock.now();
      await clock.settle(actorsOf(systems[0]).leave(() => {}, Infinity, 2_000, Infinity));
      return clock.now() - begun;
    };
    expect(await leaveMs(({ send }, peer) => send(peer, "last"))).toBeGreaterThanOrEqual(500);
    expect(await leaveMs(({ request }, peer) => request(peer, "last"))).toBeLessThan(500);
  });

  it("are confirmed by a peer that leaves", async () => {
    await using scene = await pair();
    const { a, b, clock, systems } = scene;
    void a.context.send(peerOf(a), "last");
    await clock.until(() => b.messages.length > 0);
    await clock.settle(systems[1].shutdown());
    await clock.until(() => a.losses.length > 0);
    expect(a.losses).toEqual([[0, true]]);
  });

  it("to a peer that crashes are counted, and its requests fail", async () => {
    await using scene = await pair();
    const { a, clock, systems, world } = scene;
    const peer = peerOf(a);
    world.kill(systems[1]);
    const waiting = a.context.send(peer, Buffer.alloc(60 * MIB));
    const response = a.context.request(peer, "hello").catch((error) => error.code);
    expect(await clock.settle(Promise.all([waiting, response]))).toEqual([false, "NODE_DOWN"]);
    expect(a.losses).toEqual([[2, false]]);
    expect(await a.context.send(peer, "late")).toBe(false);
  });

  it("go on after a listener has thrown, and the log names it", async () => {
    const heard: unknown[] = [];
    await using scene = await pair({
      message: (message) => heard.push(message) === 1 && Promise.reject(new Error("no")),
    });
    for (const message of [1, 2]) void scene.a.context.broadcast(message);
    await scene.clock.advance(100);
    expect(heard).toEqual([1, 2]);
    expect(scene.errors).toMatchObject([{ extension: "recorder", listener: "message" }]);
  });
});

it("a request with an unknown option is refused", async () => {
  await using scene = await pair();
  const response = scene.a.context.request(peerOf(scene.a), 21, { timeout: 500 } as object);
  await expect(scene.clock.settle(response)).rejects.toThrow("request has no option timeout");
});

it.each([
  [21, 42],
  ["throw", "REMOTE_ERROR: out of paper"],
  ["function", "REMOTE_ERROR: a function cannot be sent"],
  ["hang", "TIMED_OUT: within 500 ms"],
])("the request %j ends with %j", async (request, outcome) => {
  await using scene = await pair({
    request(asked) {
      if (asked === "throw") throw new Error("out of paper");
      return asked === "hang" ? new Promise(() => {}) : asked === "function" ? () => {} : Number(asked) * 2;
    },
  });
  const response = scene.clock.settle(scene.a.context.request(peerOf(scene.a), request, { timeoutMs: 500 }));
  const [code, text = ""] = String(outcome).split(": ");
  if (typeof outcome === "number") expect(await response).toBe(outcome);
  else await expect(response).rejects.toMatchObject({ code, message: expect.stringContaining(text) });
});

import { setTimeout as pause } from "node:timers/promises";
import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorRef, type ActorTermination, DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { describe, expect, it, onTestFinished } from "vitest";
import { startProgram } from "../../harness/processes/start-program.ts";
import { Member } from "../failure/support/member.ts";
import { allUp, IN_TIME, startNode, startNodeThatKnows } from "./support/node.ts";
import { startPair } from "./support/pair.ts";
import { WirePeer } from "./support/wire-peer.ts";

/** The counterpart of `programs/greeter.ts`. The two programs share only the names of the methods. */
class Greeter extends DistributedActor.with("greet", "hold", "echo", "ask", "pid", "work") {
  greet(name: string): string {
    return `Hi, ${name}`;
  }
  async hold(): Promise<string> {
    return "held";
  }
  echo(value: unknown): unknown {
    return value;
  }
  ask(other: ActorRef<Greeter>, name: string): Promise<string> {
    return other.greet(name);
  }
  pid(): number {
    return process.pid;
  }
  work(_ms: number, _what?: unknown): void {}
}

/** Starts a process with a greeter. @returns the process, and a reference for a node in this process */
async function startGreeter(system: ClusterSystem) {
  const program = startProgram(`${import.meta.dirname}/programs/greeter.ts`, { args: [system.cluster.self.address] });
  const greeter = system.resolve(Greeter, await program.nextLine());
  // Long enough that no call times out, because these tests are not about time-outs.
  return { program, greeter: withOptions(greeter, { timeoutMs: 100_000 }) };
}

/** A node in this process. Its peers are killed after the test, so it does not wait for them when it leaves. */
const startCaller = () =>
  startNode(({ leave }) => {
    leave.stepTimeoutMs = 100;
  });

describe("calls between processes", () => {
  it("return values of all types and sizes", async () => {
    const { greeter } = await startGreeter(await startCaller());
    expect(await greeter.greet("you")).toBe("Hello, you");
    expect(await greeter.pid()).not.toBe(process.pid);
    const value = {
      list: [1, "2", 3n],
      map: new Map([["a", new Date(0)]]),
      bytes: new Float64Array([1, 2]),
      no: undefined,
    };
    expect(await greeter.echo(value)).toEqual(value);
    for (const large of ["x".repeat(1_000_000), "語".repeat(3_000_000)])
      expect((await greeter.echo(large)) === large).toBe(true);
    const tooLarge = "x".repeat(68_000_000);
    await expect(greeter.echo(tooLarge)).rejects.toMatchObject({ code: "TOO_LARGE" });
  });

  it("can be made concurrently with arguments of many sizes", async () => {
    const { greeter } = await startGreeter(await startCaller());
    const values = Array.from({ length: 3_000 }, (_, call) => ({ call, text: "x".repeat((call * 37) % 2_000) }));
    expect(await Promise.all(values.map((value) => greeter.echo(value)))).toEqual(values);
  });

  it("are all handled while they block the other process for seconds, without marking it unreachable", async () => {
    const system = await startCaller();
    const { greeter } = await startGreeter(system);
    await Promise.all(Array.from({ length: 3_000 }, () => greeter.work(1)));
    expect(system.cluster.membership.withStatus("up")).toHaveLength(2);
  });

  it("are all handled while megabytes are queued and each call blocks the other process", async () => {
    const system = await startCaller();
    const { greeter } = await startGreeter(system);
    const part = Buffer.alloc(1_000_000, "x");
    await Promise.all(Array.from({ length: 28 }, () => greeter.work(40, part)));
    expect(system.cluster.membership.withStatus("up")).toHaveLength(2);
  });

  it("are all answered although the other process pauses repeatedly", async () => {
    const system = await startCaller();
    const { greeter, program } = await startGreeter(system);
    const calls: Promise<unknown>[] = [];
    const call = () => greeter.pid().catch((error: unknown) => error);
    const calling = setInterval(() => calls.push(call()), 5);
    for (const stallMs of [1_000, 1_500, 2_000]) {
      program.signal("SIGSTOP");
      await pause(stallMs);
      program.signal("SIGCONT");
      await greeter.pid();
    }
    clearInterval(calling);
    expect([...new Set(await Promise.all(calls))]).toEqual([await greeter.pid()]);
  });

  it("work through references that a third process has passed on", async () => {
    const system = await startCaller();
    const own = system.spawn(Greeter);
    const [first, second] = await Promise.all([startGreeter(system), startGreeter(system)]);
    await system.cluster.waitFor({ atLeast: 3, ...IN_TIME });
    expect(await first.greeter.ask(second.greeter, "you")).toBe("Hello, you");
    expect(await second.greeter.ask(own, "you")).toBe("Hi, you");
  });

  it("fail immediately when the process is killed, and watchers are notified", async () => {
    const system = await startCaller();
    const { program, greeter } = await startGreeter(system);
    const received: ActorTermination[] = [];
    system.watchTermination(greeter, (termination) => received.push(termination));
    const call = greeter.hold();
    expect(await program.nextLine()).toBe("holding");
    program.signal("SIGKILL");
    await expect(call).rejects.toMatchObject({ code: "NODE_DOWN" });
    expect(received).toMatchObject([{ reason: "node-down" }]);
  });

  it("are completed when the process leaves, and watchers are notified", async () => {
    const system = await startCaller();
    const { program, greeter } = await startGreeter(system);
    const received: ActorTermination[] = [];
    system.watchTermination(greeter, (termination) => received.push(termination));
    const call = greeter.hold();
    expect(await program.nextLine()).toBe("holding");
    program.signal("SIGTERM");
    expect(await call).toBe("held");
    await expect.poll(() => received.map(({ reason }) => reason)).toEqual(["stopped"]);
    expect((await program.exited).code).toBe(0);
  });

  it("fail with UNKNOWN_ACTOR on a process without actors", async () => {
    const system = await startCaller();
    const member = await Member.start({ port: 0, contacts: [system.cluster.self.address] }, { onEnd: onTestFinished });
    await system.cluster.waitFor({ atLeast: 2, ...IN_TIME });
    const node = system.cluster.membership.get(member.id)?.node;
    if (node === undefined) throw new Error("The node is not a member.");
    const missing = withOptions(system.resolve(Greeter, { node, name: "missing" }), { timeoutMs: 25_000 });
    await expect(missing.greet("you")).rejects.toMatchObject({ code: "UNKNOWN_ACTOR" });
  });
});

describe("an unreadable message to an actor", () => {
  it("is counted, and the association stays open", async () => {
    const [first] = await startPair();
    first.spawn(Greeter);
    const peer = await WirePeer.connect(first);
    await peer.associate();
    for (const bytes of [[3], [3, 0, 0, 0, 0, 0, 0, 0, 0, 7, 7, 7], [3, 0, 0, 0, 1, 0, 0, 0, 5], Array(200).fill(3)]) {
      peer.send(Buffer.from(bytes as number[]));
    }
    await peer.answered();
    await expect.poll(() => first.cluster.explain().actors?.undecodable).toBeGreaterThanOrEqual(3);
    const newNode = await startNodeThatKnows([first.cluster.self.address]);
    await newNode.cluster.joined(IN_TIME);
  });
});

describe("two systems in one process", () => {
  it("call each other's actors over TCP under their own identities", async () => {
    const [first, second] = await startPair();
    await allUp([first, second]);
    const greeter = second.resolve(Greeter, String(first.spawn(Greeter)));
    expect(await greeter.greet("you")).toBe("Hi, you");
    expect(second.cluster.explain().actors?.running).toBe(0);
    expect(first.cluster.explain().actors?.running).toBe(1);
  });
});

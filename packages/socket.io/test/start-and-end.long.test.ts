import { type ClusterSystem, noDowning } from "@rollcall/cluster";
import { Server } from "socket.io";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { rollcallAdapter, rollcallEmitter } from "../src/index.js";

function serve(system: ClusterSystem): Server {
  return new Server({ adapter: rollcallAdapter(system) });
}

const SENDERS = { "a server without a port": serve, "an emitter": (system: ClusterSystem) => rollcallEmitter(system) };

describe.each(Object.entries(SENDERS))("%s", (_, create) => {
  it.each(["before", "after"])(
    "that is created %s the join reaches all servers between joined() and an immediate shutdown()",
    async (when) => {
      await using simulation = new Simulation();
      const systems = await simulation.form(12);
      const lengths: number[] = [];
      for (const system of systems.slice(1)) serve(system).on("report", (text: string) => lengths.push(text.length));
      await simulation.clock.advance(1_000);
      const job = await simulation.start();
      const early = when === "before" ? create(job) : undefined;
      const run = async () => {
        await job.cluster.join(systems[0].cluster.self.address);
        await job.cluster.joined();
        const sender = early ?? create(job);
        sender.serverSideEmit("report", "a");
        sender.serverSideEmit("report", "a".repeat(300_000));
        await job.shutdown();
      };
      await simulation.clock.settle(run());
      await simulation.clock.advance(1_000);
      expect(lengths.toSorted()).toEqual([...Array(11).fill(1), ...Array(11).fill(300_000)]);
    },
  );
});

it("the first request of a server reaches the others, and does not wait for nodes without a server", async () => {
  await using simulation = new Simulation();
  const [a, b, , d] = await simulation.form(4);
  serve(b).on("name", (reply: (name: string) => void) => reply("b"));
  rollcallEmitter(d);
  await simulation.clock.advance(1_000);
  const io = serve(a);
  expect(await simulation.clock.settle(io.serverSideEmitWithAck("name"))).toEqual(["b"]);
  expect(await io.of("/").adapter.serverCount()).toBe(2);
});

it("an emitter reaches a server that starts later", async () => {
  await using simulation = new Simulation();
  const [a, b] = await simulation.form(2);
  const emitter = rollcallEmitter(a);
  await simulation.clock.advance(1_000);
  const got: unknown[] = [];
  serve(b).on("report", (text: string) => got.push(text));
  await simulation.clock.advance(100);
  emitter.serverSideEmit("report", "ready");
  await simulation.clock.advance(100);
  expect(got).toEqual(["ready"]);
});

it("the first requests of a server wait for an unreachable member, or name it", async () => {
  await using simulation = new Simulation({
    configure: (settings) => {
      settings.downing = noDowning();
    },
  });
  const [a, busy] = await simulation.form(2);
  serve(busy).on("name", (reply: (name: string) => void) => reply("busy"));
  simulation.pause(busy, 10_000);
  const isUnreachable = () => a.cluster.membership.get(busy.cluster.self.id)?.reachability === "unreachable";
  await simulation.clock.until(isUnreachable, 4_000);
  const io = serve(a);
  const failure = { code: "TIMED_OUT", message: expect.stringContaining(busy.cluster.self.address) };
  await expect(simulation.clock.settle(io.fetchSockets())).rejects.toMatchObject(failure);
  expect(await simulation.clock.settle(io.serverSideEmitWithAck("name"))).toEqual(["busy"]);
});

import { describe, expect, it, onTestFinished } from "vitest";
import { eventsOf, ServerProcess } from "./support/server-process.ts";

/** Longer than all of the tests wait. */
const NEVER_MS = 600_000;

describe("a Socket.IO server whose process crashes", () => {
  it("ends what waits for it, as soon as the cluster knows", async () => {
    const [first, second, third] = (await ServerProcess.startAll(3, onTestFinished, { downing: true })) as [
      ServerProcess,
      ServerProcess,
      ServerProcess,
    ];
    const clients = [await first.connect(), await second.connect(), await third.connect(), await third.connect()];
    for (const [at, client] of clients.entries())
      if (at !== 3) client.on("ask", (answer: (at: number) => void) => answer(at));
    const asked = new Promise((resolve) => clients[3]?.once("ask", resolve));
    await third.run(({ io }) => {
      io.on("wait" as never, (() => {}) as never);
    });
    await second.run(({ io }) => {
      io.on("wait" as never, ((answer: (value: string) => void) => answer("second")) as never);
    });
    const acknowledged = first.run(({ io }, timeoutMs) => io.timeout(timeoutMs).emitWithAck("ask"), NEVER_MS);
    const answered = first.run(({ io }) => io.serverSideEmitWithAck("wait"));
    await asked;
    await third.kill();
    const fetched = first.run(async ({ io }) => (await io.fetchSockets()).length);

    expect((await acknowledged).toSorted()).toEqual(expect.arrayContaining([0, 1]));
    expect(await answered).toEqual(["second"]);
    expect(await fetched).toBe(2);
    expect(await first.run(({ io }) => io.of("/").adapter.serverCount())).toBe(2);
  });
});

describe("a Socket.IO server that closes", () => {
  it("gets nothing more, and the others no longer wait for it", async () => {
    const [first, second] = (await ServerProcess.startAll(2, onTestFinished)) as [ServerProcess, ServerProcess];
    await first.connect();
    const client = await second.connect();
    const asked = new Promise((resolve) => client.once("ask", resolve));
    await second.run(({ io }) => io.local.socketsJoin("b"));
    const acknowledged = first.run(({ io }, timeoutMs) => io.timeout(timeoutMs).to("b").emitWithAck("ask"), NEVER_MS);
    await asked;
    await second.run(({ io }) => io.close());
    expect(await acknowledged).toEqual([]);
    await first.sees(1);
    expect(await first.run(async ({ io }) => (await io.fetchSockets()).length)).toBe(1);
  });

  it("still serves its clients after its node has left the cluster", async () => {
    const [first, second] = (await ServerProcess.startAll(2, onTestFinished)) as [ServerProcess, ServerProcess];
    const [here, there] = [await first.connect(), await second.connect()];
    const events = [eventsOf(here), eventsOf(there)];
    await second.run(({ system }) => system.shutdown());
    await first.sees(1);
    for (const server of [first, second]) {
      const count = await server.run(async ({ io }) => {
        io.emit("own");
        io.emit("end");
        return (await io.fetchSockets()).length;
      });
      expect(count).toBe(1);
    }
    expect(await Promise.all(events)).toEqual([[["own"]], [["own"]]]);
  });
});

describe("several Socket.IO servers in one process", () => {
  it("reach each other's clients, unless they have different names", async () => {
    const [first, second] = (await ServerProcess.startAll(2, onTestFinished)) as [ServerProcess, ServerProcess];
    const clients = [await first.connect(), await second.connect()];
    const ports = await first.run(async ({ io, rollcallAdapter, Server, system }) => {
      const start = async (name: string) => {
        const { createServer } = process.getBuiltinModule("node:http");
        const http = createServer();
        const other = new Server(http);
        other.adapter(rollcallAdapter(system, { name }));
        await new Promise<void>((resolve) => {
          http.listen(0, "127.0.0.1", resolve);
        });
        Object.assign(io, { [`other${name}`]: other });
        return (http.address() as { port: number }).port;
      };
      return [await start(""), await start("admin")] as const;
    });
    for (const port of ports) clients.push(await first.connect("/", {}, `http://127.0.0.1:${port}`));
    const events = clients.map(eventsOf);
    for (const client of clients) client.on("ask", (answer: (value: number) => void) => answer(1));
    const found = await first.run(async ({ io }) => {
      const { other, otheradmin } = io as unknown as Record<"other" | "otheradmin", typeof io>;
      other.emit("from another");
      otheradmin.emit("from admin");
      const answers = await other.timeout(30_000).emitWithAck("ask");
      const sockets = await io.fetchSockets();
      for (const server of [other, otheradmin]) server.emit("end");
      return [answers.length, sockets.length];
    });
    expect(found).toEqual([3, 3]);
    const group = [["from another"], ["ask", expect.any(Function)]];
    expect(await Promise.all(events)).toEqual([group, group, group, [["from admin"]]]);
    await first.run(({ io }) => (io as unknown as { other: typeof io }).other.close());
    expect(await second.run(async ({ io }) => (await io.fetchSockets()).length)).toBe(2);
  });
});

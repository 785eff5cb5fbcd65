import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { faultProxy } from "../src/index.js";

/** A server that answers `n` with n bytes, a door in front of it, and what the server has received. */
async function begin() {
  const received: string[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => {});
    socket.on("data", (chunk) => {
      received.push(chunk.toString());
      socket.write("x".repeat(Number(chunk.toString())));
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const door = await faultProxy({ port: (server.address() as AddressInfo).port });
  onTestFinished(() => door[Symbol.asyncDispose]());
  return { door, received };
}

async function dial(port: number) {
  const socket: Socket = connect(port, "127.0.0.1");
  const heard = { bytes: 0, error: "", closed: false };
  socket.on("data", (chunk) => {
    heard.bytes += chunk.length;
  });
  socket.on("error", (error: NodeJS.ErrnoException) => {
    heard.error = error.code ?? "";
  });
  socket.on("close", () => {
    heard.closed = true;
  });
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect").catch(() => {});
  return { socket, heard, ask: (bytes: number) => socket.write(String(bytes)) };
}

it("forwards data and counts connections", async () => {
  const { door } = await begin();
  const { ask, heard } = await dial(door.port);
  ask(100_000);
  await expect.poll(() => heard.bytes).toBe(100_000);
  expect(door).toMatchObject({ accepted: 1, connections: 1, withheld: 0 });
});

it("holds the data of old and new connections without losing any", async () => {
  const { door } = await begin();
  const old = await dial(door.port);
  door.stall();
  const young = await dial(door.port);
  for (const { ask } of [old, young]) ask(5);
  // A held answer would arrive over loopback long before a further connection is made and answered.
  const { door: other } = await begin();
  const quick = await dial(other.port);
  quick.ask(5);
  await expect.poll(() => quick.heard.bytes).toBe(5);
  expect([old.heard, young.heard]).toEqual(Array(2).fill({ bytes: 0, error: "", closed: false }));

  await door.open();

  await expect.poll(() => [old.heard.bytes, young.heard.bytes]).toEqual([5, 5]);
});

it("closes old and new connections in the middle of an answer", async () => {
  const { door } = await begin();
  const old = await dial(door.port);
  door.cutAfter(70);
  const young = await dial(door.port);
  for (const { ask } of [old, young]) ask(100);
  await expect.poll(() => [old.heard, young.heard]).toMatchObject(Array(2).fill({ bytes: 70, closed: true }));
  await expect.poll(() => door.connections).toBe(0);
});

it("delays both directions", async () => {
  const { door } = await begin();
  const { ask, heard } = await dial(door.port);
  door.delay(50);
  const started = performance.now();
  ask(9);
  await expect.poll(() => heard.bytes, { interval: 5 }).toBe(9);
  expect(performance.now() - started).toBeGreaterThanOrEqual(99);
});

it("resets its connections and refuses new ones until it listens again", async () => {
  const { door } = await begin();
  const before = await dial(door.port);
  door.refuse();
  await expect.poll(() => before.heard.closed).toBe(true);
  expect((await dial(door.port)).heard.error).toBe("ECONNREFUSED");
  await door.open();
  const after = await dial(door.port);
  after.ask(3);
  await expect.poll(() => after.heard.bytes).toBe(3);
});

it("drops the data of one direction and keeps the connection open", async () => {
  const { door } = await begin();
  const { ask, heard } = await dial(door.port);
  door.drop();
  ask(3);
  const young = await dial(door.port);
  young.ask(3);
  await expect.poll(() => young.heard.bytes).toBe(3);
  expect(heard).toEqual({ bytes: 0, error: "", closed: false });
});

it("stalls only the connection on which a client sends something next", async () => {
  const { door } = await begin();
  const [one, other] = [await dial(door.port), await dial(door.port)];
  door.stall("next");
  one.ask(3);
  await expect.poll(() => door.withheld).toBe(1);
  other.ask(3);
  await expect.poll(() => other.heard.bytes).toBe(3);
  expect(one.heard.bytes).toBe(0);
  await door.open();
  await expect.poll(() => one.heard.bytes).toBe(3);
});

it("forwards what a client has sent before it closed its stalled connection", async () => {
  const { door, received } = await begin();
  const { socket, ask } = await dial(door.port);
  door.stall();
  ask(3);
  await expect.poll(() => door.withheld).toBe(1);
  socket.destroy();
  await expect.poll(() => door.connections).toBe(0);
  expect(received).toEqual([]);
  await door.open();
  await expect.poll(() => received).toEqual(["3"]);
});

it("keeps its port while it refuses, although another proxy draws the same port", async () => {
  const draw = Math.random();
  using random = vi.spyOn(Math, "random").mockReturnValueOnce(draw);
  const { door } = await begin();
  door.refuse();
  random.mockReturnValueOnce(draw);
  const other = await begin();
  expect(other.door.port).not.toBe(door.port);
  await door.open();
});

it.runIf(process.platform === "linux")("reserves its port against other processes until it is disposed", async () => {
  const { door } = await begin();
  const reserve = async () => {
    const socket = createServer().listen(`\0rollcall-port-${door.port}`);
    await once(socket, "listening");
    socket.close();
  };
  await expect(reserve()).rejects.toMatchObject({ code: "EADDRINUSE" });
  await door[Symbol.asyncDispose]();
  await reserve();
});

it("lets a process end whose client has hung up during a stall", async () => {
  const program = `
    import { once } from "node:events";
    import { connect, createServer } from "node:net";
    import { faultProxy } from "@rollcall/conformance";
    const server = createServer((socket) => socket.on("error", () => {}).pipe(socket)).listen(0, "127.0.0.1");
    await once(server, "listening");
    const door = await faultProxy({ port: server.address().port });
    const client = connect(door.port, door.host).on("error", () => {});
    client.write("hello");
    await once(client, "data");
    door.stall();
    client.destroy();
    while (door.connections > 0) await new Promise((resolve) => setTimeout(resolve, 10));
    await door.open();
    await door[Symbol.asyncDispose]();
    server.close();`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program], { cwd: import.meta.dirname });
  onTestFinished(() => void child.kill("SIGKILL"));
  await expect.poll(() => child.exitCode).toBe(0);
});

import { once } from "node:events";
import { createServer, get, type RequestListener, type Server } from "node:http";
import { getRequestListener } from "@hono/node-server";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import express from "express";
import Fastify from "fastify";
import { describe, expect, it } from "vitest";
import { startProgram } from "../../harness/processes/start-program.ts";
import { listen, node, shutdownOf } from "./support.ts";

const never = () => new Promise<never>(() => {});

/** Work that outlasts a shutdown which does not wait for it, and notes the situation of the node at its end. */
function slowWork(system: ClusterSystem) {
  const seen: string[] = [];
  const work = async () => {
    await expect.poll(() => system.isStopping).toBe(true);
    await Promise.race([system.terminated, once(AbortSignal.timeout(300), "abort")]);
    seen.push(system.cluster.situation.code);
    return "done";
  };
  return { seen, work };
}

/** Sends a request, and hangs up when the handler has begun. */
async function hangUp(server: Server, path = "/book"): Promise<void> {
  const requested = new Promise<NodeJS.EventEmitter>((resolve) => {
    server.once("connection", (socket) => socket.once("data", () => resolve(socket)));
  });
  const request = get(`http://${await listen(server)}${path}`).on("error", () => {});
  const socket = await requested;
  request.destroy();
  await new Promise((resolve) => socket.once("close", resolve));
}

describe("a promise that is passed to waitUntil", () => {
  it("ends before the node leaves, and so does one that it adds during the shutdown", async () => {
    const { system, errors } = await node();
    const { seen, work } = slowWork(system);
    const shutdown = shutdownOf(system);
    shutdown.waitUntil(work().then(() => shutdown.waitUntil(work())));
    expect(await shutdown.stop()).toMatchObject({ unfinished: [] });
    expect([seen, errors]).toEqual([["UP", "UP"], []]);
  });

  it("is awaited before close if an actor adds it while the node leaves, and afterwards if close adds it", async () => {
    const { system } = await node();
    const seen: string[] = [];
    const add = (name: string) =>
      shutdown.waitUntil(once(AbortSignal.timeout(100), "abort").then(() => seen.push(name)));
    class Saver extends DistributedActor.with("ping") {
      ping(): void {}
      onPassivate = () => add("saved");
    }
    const close = () => {
      seen.push("close");
      add("flushed");
    };
    const shutdown = shutdownOf(system, { close });
    await system.singleton.host("saver", Saver).ping();
    await shutdown.stop();
    expect(seen).toEqual(["saved", "close", "flushed"]);
  });

  it("is cut and named once if it hangs", async () => {
    const { system, errors } = await node();
    const shutdown = shutdownOf(system, { graceMs: 1_000 });
    shutdown.waitUntil(never(), "receipt");
    expect((await shutdown.stop()).unfinished).toContain("receipt");
    expect(errors.filter((error) => "promises" in error)).toMatchObject([{ promises: 1, first: ["receipt"] }]);
  });

  it("is logged if it rejects, and counts against the shutdown only during it", async () => {
    const { system, errors } = await node();
    const shutdown = shutdownOf(system);
    shutdown.waitUntil(Promise.reject(new Error("no mail server")), "early");
    await expect.poll(() => errors).toMatchObject([{ work: "early", err: new Error("no mail server") }]);
    shutdown.waitUntil(
      once(shutdown.closing, "abort").then(() => Promise.reject(new Error("closed"))),
      "late",
    );
    expect((await shutdown.stop()).unfinished).toEqual(["late"]);
  });

  it("is refused if it is a function, which would never run", async () => {
    const shutdown = shutdownOf((await node()).system);
    expect(() => shutdown.waitUntil(never as never)).toThrow("Pass a promise");
  });

  it.each(["hanging-work", "late-work"])("gives the exit code 1 and its name if it is cut: %s", async (name) => {
    const program = startProgram(`${import.meta.dirname}/programs/service.ts`, { args: ["short", name] });
    await program.nextLine();
    expect(await program.kill("SIGTERM")).toEqual({ code: 1, signal: null });
    expect(program.stderr).toContain(name);
  });
});

describe("a handler whose client has hung up", () => {
  it.each<[string, (work: () => Promise<string>) => Server | Promise<Server>]>([
    ["node:http with a callback", (work) => createServer((_, response) => void work().then(() => response.end()))],
    ["node:http with an async listener that ends no response", (work) => createServer(async () => await work())],
    ["express", (work) => createServer(express().get("/book", async (_, response) => response.json(await work())))],
    [
      "Fastify",
      async (work) => {
        const app = Fastify().get("/book", work);
        await app.ready();
        return app.server;
      },
    ],
    ["Hono", (work) => createServer(getRequestListener(async () => new Response(await work())))],
  ])("ends before the node leaves, with %s", async (_, create) => {
    const { system, errors } = await node();
    const { seen, work } = slowWork(system);
    const server = await create(work);
    const shutdown = shutdownOf(system, { servers: [server] });
    await hangUp(server);
    await shutdown.stop();
    expect([seen, errors]).toEqual([["UP"], []]);
  });

  it("is cut and named if its async listener hangs", async () => {
    const { system, errors } = await node();
    const server = createServer(async () => await never());
    const shutdown = shutdownOf(system, { servers: [server], graceMs: 2_000 });
    await hangUp(server);
    expect(await shutdown.stop()).toMatchObject({ cutRequests: 1 });
    expect(errors[0]).toMatchObject({ first: ["GET /book"] });
  });

  it("is named in a warning, and no failure, if only the end of its response could show that it has returned", async () => {
    const warnings: object[] = [];
    const { system } = await node((settings) => {
      settings.logger = { debug() {}, info() {}, error() {}, warn: (details) => void warnings.push(details) };
    });
    const server = createServer(() => {});
    const shutdown = shutdownOf(system, { servers: [server], graceMs: 2_000 });
    await hangUp(server);
    expect(await shutdown.stop()).toMatchObject({ cutRequests: 0 });
    expect(warnings).toContainEqual({ requests: 1, first: ["GET /book"] });
  });

  it("is not awaited if it has begun a stream", async () => {
    const { system } = await node();
    const server = createServer(async (_, response) => {
      response.write("first");
      await never();
    });
    const shutdown = shutdownOf(system, { servers: [server] });
    await hangUp(server);
    expect(await shutdown.stop()).toMatchObject({ cutRequests: 0 });
  });
});

it("an async listener that continues after its response ends before the node leaves, and can still be removed", async () => {
  const { system } = await node();
  const { seen, work } = slowWork(system);
  const listener: RequestListener = async (_, response) => {
    response.end();
    await work();
  };
  const server = createServer(listener);
  const shutdown = shutdownOf(system, { servers: [server] });
  await fetch(`http://${await listen(server)}`);
  await shutdown.stop();
  expect([seen, server.off("request", listener).listenerCount("request")]).toEqual([["UP"], 0]);
});

it("a request that has arrived before the call of gracefulShutdown gets its response", async () => {
  const { system } = await node();
  const { seen, work } = slowWork(system);
  const server = createServer((_, response) => void work().then((text) => response.end(text)));
  const response = fetch(`http://${await listen(server)}`);
  await once(server, "request");
  await shutdownOf(system, { servers: [server] }).stop();
  expect([await (await response).text(), seen]).toEqual(["done", ["UP"]]);
});

describe("a node that is downed", () => {
  /** Only `stop()` can end the node within the time of a test. */
  const downed = async (action: "shutdown" | "none") => {
    const { system } = await node((settings) => {
      settings.onDown = { action, delayMs: 3_600_000 };
    });
    const server = createServer((_, response) => response.end());
    const shutdown = shutdownOf(system, { servers: [server], drainMs: 300_000 });
    const url = `http://${await listen(server)}`;
    system.cluster.down(system.cluster.self);
    return { shutdown, system, url };
  };

  it("stops accepting at once, and ends only after its delay", async () => {
    const { shutdown, system, url } = await downed("shutdown");
    await once(shutdown.closing, "abort");
    await expect(fetch(url)).rejects.toMatchObject({ cause: { code: "ECONNREFUSED" } });
    expect(system.cluster.situation.code).toBe("DOWN");
    expect(await shutdown.stop()).toMatchObject({ reason: "downed" });
  });

  it("keeps its servers if settings.onDown leaves it running", async () => {
    const { shutdown, url } = await downed("none");
    expect([(await fetch(url)).status, shutdown.isStopping]).toEqual([200, false]);
  });
});

it("a handler that has responded can await the shutdown that it begins", async () => {
  const { system, errors } = await node();
  const report = Promise.withResolvers<unknown>();
  const server = createServer(async (_request, response) => {
    response.end("stopping");
    report.resolve(await shutdown.stop());
  });
  const shutdown = shutdownOf(system, { servers: [server], graceMs: 3_000 });
  await fetch(`http://${await listen(server)}/stop`);
  expect([await report.promise, errors]).toMatchObject([{ cutRequests: 0, unfinished: [] }, []]);
});

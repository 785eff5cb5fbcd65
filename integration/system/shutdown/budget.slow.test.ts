import { once } from "node:events";
import { createServer } from "node:http";
import { connect, createServer as createTcpServer } from "node:net";
import { fileURLToPath } from "node:url";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { ShutdownOptions } from "@rollcall/cluster/shutdown";
import { inMemoryDiscovery } from "@rollcall/core";
import express from "express";
import { describe, expect, it } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { listen, node, shutdownOf } from "./support.ts";

const never = () => new Promise<never>(() => {});
/** A step that ended by one of the node's own time limits would fail the test by its timeout. */
const HOUR_MS = 3_600_000;

it("a worker stops while the node is up, and close runs after it has left", async () => {
  const { system, errors } = await node();
  const seen: string[] = [];
  const note = (step: string) => seen.push(`${step} ${system.cluster.situation.code}`);
  // The worker outlasts the HTTP server, which cuts a silent connection last of all.
  const server = createServer();
  const worker = () => once(silent, "close").then(() => note("worker"));
  const shutdown = shutdownOf(system, { servers: [server, worker], close: () => note("close") });
  const [host, port] = (await listen(server)).split(":");
  const silent = connect(Number(port), host).resume();
  await once(server, "connection");
  await shutdown.stop();
  expect([seen, errors]).toEqual([["worker UP", "close STOPPED"], []]);
});

describe("when the time runs out", () => {
  it("requests that hang are cut and named without their query, and the node still leaves", async () => {
    const { system, errors } = await node();
    const server = createServer();
    const shutdown = shutdownOf(system, { servers: [server], graceMs: 2_000 });
    const failed = fetch(`http://${await listen(server)}/report?token=secret`).then(String, () => "failed");
    await once(server, "request");
    expect(await shutdown.stop()).toMatchObject({ reason: "left", cutRequests: 1 });
    expect(await failed).toBe("failed");
    expect(errors[0]).toMatchObject({ requests: 1, first: ["GET /report"] });
    await system.terminated;
  });

  it("functions that hang or throw are named, and stop no other step", async () => {
    const { system, errors } = await node();
    const fails = () => Promise.reject(new Error("no connection"));
    const report = await shutdownOf(system, { servers: [fails, never], close: never, graceMs: 2_000 }).stop();
    expect(report.unfinished.filter((step) => step !== "leave")).toEqual(["servers[0]", "servers[1]", "close"]);
    expect(errors[0]).toMatchObject({ step: "servers[0]", err: new Error("no connection") });
    await system.terminated;
  });

  it("a state that cannot be handed over is counted, whatever the node's own time limits are", async () => {
    class Stuck extends DistributedActor.with("ping") {
      ping(): void {}
      onPassivate = never;
    }
    const { system, errors } = await node((settings) => {
      settings.leave.stepTimeoutMs = HOUR_MS;
    });
    await system.singleton.host("stuck", Stuck).ping();
    await shutdownOf(system, { graceMs: 2_000 }).stop();
    expect(await system.terminated).toEqual({ reason: "left", lostStates: 1 });
    expect(errors).toContainEqual(expect.objectContaining({ actor: "$singleton.stuck" }));
  });

  it("a registry that does not answer takes only a part of the time for leaving", async () => {
    const { system } = await node((settings) => {
      settings.leave.stepTimeoutMs = HOUR_MS;
      const register = async () => ({ deregister: never, [Symbol.asyncDispose]: never });
      const { lookup, subscribe } = inMemoryDiscovery();
      settings.discovery = Object.assign({ name: "silent", lookup, subscribe }, { register });
    });
    expect(await shutdownOf(system, { graceMs: 10_000 }).stop()).toMatchObject({ unfinished: [] });
  });
});

it("a shutdown that begins while the system starts waits for it, and one that fails to start is no obstacle", async () => {
  const starting = Promise.withResolvers<ClusterSystem>();
  const finished = shutdownOf(starting.promise).stop();
  const { system } = await node();
  starting.resolve(system);
  await finished;
  expect([system.isStopping, system.cluster.situation.code]).toEqual([true, "STOPPED"]);
  expect(await shutdownOf(Promise.reject(new Error("no address"))).stop()).toMatchObject({ unfinished: [] });
});

it.each<[options: object, message: string]>([
  [{ graceMs: 30 }, "graceMs must be a number of milliseconds from 500"],
  [{ graceMs: "5000" }, "graceMs must be"],
  [{ grace: 5_000 }, "graceMs"],
  [{ graceMs: 5_000, drainMs: 5_000 }, "Lower it to 3000"],
  [{ servers: createServer() }, "servers must be an array"],
  [{ servers: [express()] }, "servers[0] is an application, not a server"],
  [{ servers: [createServer(), { close() {} }] }, "servers[1] is"],
  [{ servers: [createTcpServer()] }, "Pass a function that stops it"],
  [{ servers: [undefined] }, "servers[0] is undefined"],
  [{ signals: ["SIGKILL"] }, "signals must be"],
  [{ close: Promise.resolve() }, "close must be a function"],
])("invalid options are refused (case %#)", (options, message) => {
  const refusal = { code: "INVALID_SETTING", message: expect.stringContaining(message) };
  expect(() => shutdownOf(never(), options as ShutdownOptions)).toThrow(expect.objectContaining(refusal));
});

describe("the process", () => {
  const start = async (...args: string[]) => {
    const program = startProgram(fileURLToPath(new URL("programs/service.ts", import.meta.url)), { args });
    return { program, url: await program.nextLine() };
  };

  it("drains a server that was not named, ignores a repeated SIGTERM, and exits despite an open timer", async () => {
    const { program, url } = await start();
    const response = fetch(`${url}/long-poll`);
    expect(await program.nextLine()).toBe("requested");
    program.signal("SIGTERM");
    program.signal("SIGTERM");
    expect(await (await response).text()).toBe("UP");
    expect([await program.exited, program.stderr]).toEqual([{ code: 0, signal: null }, ""]);
  });

  it("exits with code 1 if it has cut a request", async () => {
    const { program, url } = await start("short");
    void fetch(`${url}/hangs`).catch(String);
    expect(await program.nextLine()).toBe("requested");
    expect(await program.kill("SIGTERM")).toEqual({ code: 1, signal: null });
    expect(program.stderr).toContain("GET /hangs");
  });

  it("exits at once on a later Ctrl-C, and says what it was waiting for", async () => {
    const { program, url } = await start();
    void fetch(`${url}/hangs`).catch(String);
    expect(await program.nextLine()).toBe("requested");
    await expect
      .poll(() => {
        program.signal("SIGINT");
        return program.stderr;
      })
      .toContain("waitedFor: requests | requests: 1");
    expect(await program.exited).toEqual({ code: 130, signal: null });
  });
});

describe("Ctrl-C while the program awaits its cluster", () => {
  async function interrupt(wait: string) {
    const args = [wait, `127.0.0.1:${await freePort()}`];
    const program = startProgram(fileURLToPath(new URL("programs/joining.ts", import.meta.url)), { args });
    expect(await program.nextLine()).toBe("waiting");
    return { program, exit: await program.kill("SIGINT") };
  }

  it.for(["joined", "waitFor", "join"])("ends the program at %s(), and the shutdown finishes", async (wait) => {
    const { exit, program } = await interrupt(wait);
    expect([exit, program.stdout], String(program)).toEqual([{ code: 0, signal: null }, "waiting\nclosed\n"]);
    expect(program.stderr).toContain("the shutdown has ended a wait for the cluster");
    expect(program.stderr).not.toMatch(/rollcall error|NODE_GONE|SHUT_DOWN|STOPPED/);
  });

  it("hides no other uncaught error", async () => {
    const { exit, program } = await interrupt("other");
    expect([exit.code, program.stderr]).toEqual([1, expect.stringContaining("the program's own error")]);
  });
});

it("exits with 1 after the whole shutdown if the program stops a node whose join it awaits", async () => {
  const program = startProgram(fileURLToPath(new URL("programs/joining.ts", import.meta.url)), { args: ["impatient"] });
  expect([await program.exited, program.stdout]).toEqual([{ code: 1, signal: null }, "waiting\nclosed\n"]);
});

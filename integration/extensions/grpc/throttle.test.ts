import { setTimeout as sleep } from "node:timers/promises";
import { inMemoryDiscovery } from "@rollcall/core";
import { registerResolver } from "@rollcall/grpc";
import { describe, expect, it, onTestFinished } from "vitest";
import { ask, openStream, reached, startEcho, VERSIONS } from "./support/echo.ts";

const NAMES = ["a", "b", "c", "d", "e"];
const FAIR_SHARE = 1 / NAMES.length;
/** Far above the delays that a busy machine adds to the calls of the other servers. */
const SLOW_MS = 500;
const CALLS = 500;

describe.each(["oldest", "newest"] as const)("with the %s grpc-js", (version) => {
  const grpc = VERSIONS[version];

  /** A channel that is connected to five servers. Their delays begin when the test sets them. */
  async function connect() {
    const delaysMs = new Map<string, number>();
    const servers = await Promise.all(
      NAMES.map((name) => startEcho(name, { onCall: () => delaysMs.has(name) && sleep(delaysMs.get(name)) })),
    );
    const orders = inMemoryDiscovery(servers.map(({ host, port }) => ({ host, port })));
    const registration = registerResolver(grpc, { orders }, { report() {} });
    const client = new grpc.Client("rollcall:///orders", grpc.credentials.createInsecure());
    onTestFinished(() => {
      client.close();
      registration[Symbol.dispose]();
      for (const { server } of servers) server.forceShutdown();
    });
    await expect.poll(() => reached(client)).toEqual(NAMES);

    /** Makes one call at a time, so that calls in flight cannot show a slow server. @returns the share of a server */
    const call = async (calls: number) => {
      const names: string[] = [];
      while (names.length < calls) names.push(await ask(client));
      return (name: string) => names.filter((each) => each === name).length / calls;
    };
    /** @returns the streams, each with the name of its server */
    const open = async (count: number) => {
      const streams = Array.from({ length: count }, () => openStream(client));
      return Promise.all(streams.map(async (stream) => ({ ...stream, server: await stream.ask() })));
    };
    return { call, delaysMs, open };
  }

  it("a slow server among five gets few calls while each server has open streams", async () => {
    const { call, delaysMs, open } = await connect();
    const streams = await open(2 * NAMES.length);
    delaysMs.set("a", SLOW_MS);
    const shareOf = await call(CALLS);
    expect(shareOf("a")).toBeLessThan(FAIR_SHARE / 4);
    // The throttle ends no stream, not even one of the slow server.
    for (const stream of streams) expect(await stream.ask()).toBe(stream.server);
    await Promise.all(streams.map((stream) => stream.end()));
  });

  it("healthy servers keep their shares while one of them has an open stream, and after that has ended", async () => {
    const { call, open } = await connect();
    const streams = await open(1);
    // The shares count once the stream is too old to be a call in flight.
    const smallestShare = async () => Math.min(...NAMES.map(await call(CALLS)));
    await expect.poll(smallestShare).toBeGreaterThan((2 / 3) * FAIR_SHARE);
    // The stream ends as a success that has taken far longer than any short call.
    await Promise.all(streams.map((stream) => stream.end()));
    expect(await smallestShare()).toBeGreaterThan((2 / 3) * FAIR_SHARE);
  });
});

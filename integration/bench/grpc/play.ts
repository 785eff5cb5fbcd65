import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import * as grpc from "@grpc/grpc-js";
import { inMemoryDiscovery } from "@rollcall/core";
import { registerResolver } from "@rollcall/grpc";
import { ask, startEcho } from "../../extensions/grpc/support/echo.ts";
import type { Behaviour, Scenario } from "./scenarios.ts";

const WATCH = "/test.Echo/Watch";
const INTERVAL_MS = 5;
/** The time that a channel gets to connect, and that a withdrawn server keeps serving. */
const SETTLE_MS = 500;
const same = (bytes: Buffer) => bytes;

async function serve({ fails = 0, isSerial, listed, ms = 20, zone = "" }: Behaviour) {
  const state = { calls: 0, freeAt: 0, fails };
  const { host, port, server } = await startEcho("", {
    async onCall() {
      state.calls++;
      if (Math.random() < state.fails) throw Object.assign(new Error("broken"), { code: grpc.status.INTERNAL });
      state.freeAt = Math.max(performance.now(), isSerial ? state.freeAt : 0) + ms;
      await pause(Math.max(0, state.freeAt - performance.now()));
    },
  });
  const watch: grpc.handleServerStreamingCall<Buffer, Buffer> = (stream) => void stream.write(Buffer.alloc(0));
  server.register(WATCH, watch, same, same, "serverStream");
  return { instance: { host, port, metadata: { zone } }, listed, server, state };
}

/** Makes 200 calls a second to new servers. `failed` and `busiest` are percentages of the calls. */
export async function play(scenario: Scenario, options: grpc.ChannelOptions, calls: number, service: string) {
  const servers = await Promise.all(scenario.servers.map(serve));
  const without = (kind?: string) =>
    servers.filter(({ listed = "" }) => listed !== kind).map(({ instance }) => instance);
  const orders = inMemoryDiscovery(without("late"));
  using _ = registerResolver(grpc, { [service]: orders }, { zone: scenario.zone, report() {} });
  const client = new grpc.Client(`rollcall:///${service}`, grpc.credentials.createInsecure(), {
    "grpc.enable_http_proxy": 0,
    ...options,
  });
  client.getChannel().getConnectivityState(true);
  await pause(SETTLE_MS);
  for (let opened = 0; opened < (scenario.streams ?? 0); opened++) {
    // The shutdown of its server ends the stream with an error.
    await once(
      client.makeServerStreamRequest(WATCH, same, same, Buffer.alloc(0)).on("error", () => {}),
      "data",
    );
  }
  orders.set(without());
  await pause(SETTLE_MS);

  const scaleDown = async () => {
    // A planned stop: first not ready, then unlisted.
    orders.set(
      servers.map(({ instance, listed }) =>
        listed === "withdrawn" ? { ...instance, metadata: { ready: "false" } } : instance,
      ),
    );
    await pause(SETTLE_MS);
    orders.set(without("withdrawn"));
    // They keep their connections, as a process does that has closed its database.
    for (const { listed, state } of servers) if (listed === "withdrawn") state.fails = 1;
  };
  const made: Promise<number>[] = [];
  for (const begunAt = performance.now(); made.length < calls;) {
    if (made.length === Math.floor(calls / 3)) void scaleDown();
    const sentAt = performance.now();
    made.push(ask(client).then(() => performance.now() - sentAt));
    made.at(-1)?.catch(() => {});
    await pause(Math.max(1, begunAt + made.length * INTERVAL_MS - performance.now()));
  }
  const times = (await Promise.allSettled(made)).flatMap((each) => (each.status === "fulfilled" ? each.value : []));
  client.close();
  for (const { server } of servers) server.forceShutdown();
  return {
    failed: (100 * (calls - times.length)) / calls,
    meanMs: times.reduce((sum, ms) => sum + ms, 0) / times.length,
    busiest: (100 * Math.max(...servers.map(({ state }) => state.calls))) / calls,
  };
}

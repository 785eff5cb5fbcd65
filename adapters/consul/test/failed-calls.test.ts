import { DiscoveryError } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { ConsulCalls } from "../src/calls.js";
import { LeaseSessions } from "../src/lease-sessions.js";
import { checkOptions } from "../src/options.js";
import { answer, ScriptedClient } from "./support/scripted-client.js";

const { signal } = new AbortController();

function respondingWith(body: unknown, closed = signal) {
  const client = new ScriptedClient(() => answer(body));
  const options = checkOptions({ service: "orders", client, clock: new VirtualClock() });
  return {
    client,
    calls: new ConsulCalls(
      "consul(orders)",
      { closed, connections: [{ client, server: "the agent" }] } as never,
      options,
    ),
  };
}

it.each(["<html>", null])("the response %j is not taken for the agent's list of services", async (body) => {
  await expect(respondingWith(body).calls.knows("a", signal)).rejects.toMatchObject({ code: "INVALID_RESPONSE" });
});

it("a closed client sends no request", async () => {
  const { calls, client } = respondingWith({}, AbortSignal.abort());
  await expect(calls.knows("a", signal)).rejects.toMatchObject({ code: "DISPOSED" });
  expect(client.calls).toEqual([]);
});

it("an outage does not move the sessions of leases to the node of the agent", async () => {
  const { calls } = respondingWith({});
  const outage = new DiscoveryError("UNAVAILABLE", "No cluster leader");
  const ask = vi
    .spyOn(calls, "ask")
    .mockRejectedValueOnce(outage)
    .mockResolvedValue({ headers: {}, body: { ID: "s" }, server: "a" });
  const sessions = new LeaseSessions(calls, "orders", 20_000, new VirtualClock());
  await expect(sessions.open(signal)).rejects.toBe(outage);
  expect(await sessions.open(signal)).toBe("s");
  expect(ask.mock.lastCall?.[1].put).toMatchObject({ Node: "orders:rollcall-leases" });
});

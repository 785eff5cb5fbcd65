import { VirtualClock } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import type { Etcd3CallOptions, Etcd3Client } from "../src/api/client.js";
import { Etcd3Requests } from "../src/api/etcd3-requests.js";

const clientThatFails = (messageOf: (options: Etcd3CallOptions) => string) =>
  ({
    kv: { range: (_: object, options: Etcd3CallOptions) => Promise.reject(new Error(messageOf(options))) },
  }) as unknown as Etcd3Client;

// gRPC, "PROTOCOL-HTTP2.md", Errors: the client reports the server's RST_STREAM as CANCELLED.
it.for([
  ["at its deadline", "no leader", 0],
  ["before its deadline", "Call cancelled", -1],
] as const)("if a member without a leader resets a read %s, the error says %j", async ([, message, afterMs]) => {
  using now = vi.spyOn(Date, "now").mockReturnValue(0);
  const withLeader = clientThatFails(() => "14 UNAVAILABLE: etcdserver: no leader");
  const client = clientThatFails(({ deadline }) => {
    now.mockReturnValue(Number(deadline) + afterMs);
    return "1 CANCELLED: Call cancelled";
  });
  const requests = new Etcd3Requests("a", { client, withLeader }, { timeoutMs: 1_000, clock: new VirtualClock() });
  await expect(requests.range("rollcall/orders/")).rejects.toThrow(message);
});

import { EventEmitter } from "node:events";
import { setImmediate } from "node:timers/promises";
import { systemClock } from "@rollcall/core";
import { expect, it, vi } from "vitest";
import type { Etcd3Client } from "../src/api/client.js";
import { Etcd3Requests } from "../src/api/etcd3-requests.js";

// With Node.js 24.20 and @grpc/grpc-js, a cancellation in the turn of a failed renewal never returned.
it("cancels the stream of a watch in a later turn of the event loop", async () => {
  const stream = Object.assign(new EventEmitter(), { write: vi.fn(), end: vi.fn(), cancel: vi.fn() });
  const client = { watchClient: { watch: async () => stream } } as unknown as Etcd3Client;
  const requests = new Etcd3Requests("a", { client, withLeader: client }, { timeoutMs: 1_000, clock: systemClock });
  requests.watch("key", undefined, 1, { answer() {}, end() {} });
  await setImmediate();
  requests.close();
  await new Promise(process.nextTick);
  expect(stream.cancel).not.toHaveBeenCalled();
  await expect.poll(() => stream.cancel).toHaveBeenCalledOnce();
});

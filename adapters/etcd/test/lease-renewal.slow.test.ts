import { expect, it } from "vitest";
import { encodeMessage } from "../src/grpc/protobuf.js";
import { etcdLease } from "../src/index.js";
import { FakeEtcd, leaseAnswer, PATHS, rangeAnswer } from "./support/fake-etcd.js";

// `keepAliveLoop` in `proxy/grpcproxy/lease.go` responds with the remaining time if its own renewal has failed.
it("a lease is lost if a proxy responds to its renewals without renewing it", async () => {
  const etcd = await FakeEtcd.start();
  etcd.on("/etcdserverpb.KV/Txn", (_, reply) => {
    reply.message(encodeMessage([2, 1]));
    reply.end();
  });
  etcd.on(PATHS.keepAlive, ({ fields }, reply) => {
    const id = Number(fields.get(1));
    etcd.on(PATHS.range, (_, toRead) => {
      toRead.message(rangeAnswer(encodeMessage([1, "billing"], [6, id])));
      toRead.end();
    });
    reply.message(leaseAnswer(id, 1));
  });
  await using lease = etcdLease({ service: "orders", url: etcd.url, ttlMs: 10_000 });
  const held = await lease.acquire("billing", { owner: "node-1" });
  await expect.poll(() => held?.lost.aborted).toBe(true);
});

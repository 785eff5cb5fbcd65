import { VirtualClock } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import { EtcdConnection } from "../src/api/etcd-connection.js";
import { statusError } from "../src/grpc/grpc-error.js";
import { encodeMessage as message } from "../src/grpc/protobuf.js";
import { FakeEtcd, PATHS } from "./support/fake-etcd.js";

// The numbers of the fields are those of `api/etcdserverpb/rpc.proto` and `api/mvccpb/kv.proto`.
const TXN = "/etcdserverpb.KV/Txn";
const PAIR = { key: "k", value: "v", since: 3, version: 4, lease: 6 };
const RANGE = message(
  [1, message([1, 11], [2, 12], [3, 13], [4, 14])],
  [2, message([1, "k"], [2, 2], [3, 3], [4, 4], [5, "v"], [6, 6])],
  [4, 5],
);
const transaction = (hasSucceeded: boolean) =>
  message(
    [1, message([3, 13])],
    [2, hasSucceeded],
    [3, message([1, RANGE])],
    [3, message([2, message([1, message([3, 13])])])],
  );
const put = (key: string, value: string, lease = 0) => message([2, message([1, key], [2, value], [3, lease])]);
const get = (key: string) => message([1, message([1, key])]);

/** A connection to a server that always gives the same response to calls of one path. */
async function responding(path: string, response: Uint8Array) {
  const etcd = await FakeEtcd.start();
  etcd.on(path, (_, reply) => {
    reply.message(response);
    reply.end();
  });
  const connection = new EtcdConnection(etcd.url, undefined, {
    clock: new VirtualClock(),
    keepAliveMs: 1_000,
    timeoutMs: 1_000,
  });
  onTestFinished(() => connection.close());
  return { connection, etcd };
}

it("reads have the header, the keys and the count of the response, and only a current one demands a leader", async () => {
  const { connection, etcd } = await responding(PATHS.range, RANGE);
  expect(await connection.range("a/")).toEqual({ cluster: 11, revision: 13, pairs: [PAIR] });
  await connection.range("a/", true);
  expect(await connection.get("k")).toEqual(PAIR);
  expect(await connection.summary("a/")).toEqual({ count: 5, newest: 3 });
  expect(etcd.asked.slice(0, 3).map(({ bytes }) => bytes)).toEqual([
    message([1, "a/"], [2, "a0"]),
    message([1, "a/"], [2, "a0"], [7, true]),
    message([1, "k"]),
  ]);
  expect(etcd.asked.map(({ demandsLeader }) => demandsLeader)).toEqual([true, false, false, false]);
});

it("a put returns the revision of its header, and a renewal demands a leader", async () => {
  const { connection, etcd } = await responding(
    PATHS.put,
    message([2, message([3, 1])], [1, message([1, 11], [3, 13])]),
  );
  expect([await connection.put("k", "v", 6), await connection.renew(6)]).toEqual([13, 15]);
  expect(etcd.asked.map(({ demandsLeader }) => demandsLeader)).toEqual([false, true]);
});

it.each([
  [true, { count: 4, present: undefined }],
  [false, { count: undefined, present: PAIR }],
])("a claim compares two revisions, and reads the counter or the key (success: %s)", async (hasSucceeded, result) => {
  const { connection, etcd } = await responding(TXN, transaction(hasSucceeded));
  const record = { key: "r", since: 8, value: "9" };
  expect(await connection.claim({ key: "k", value: "v", lease: 6, since: 7, counter: "c", record })).toEqual(result);
  expect(etcd.asked[0]?.bytes).toEqual(
    message(
      [1, message([2, 2], [3, "k"], [6, 7])],
      [1, message([2, 2], [3, "r"], [6, 8])],
      ...[put("r", "9"), put("k", "v", 6), put("c", ""), get("c")].map((operation) => [2, operation] as const),
      [3, get("k")],
    ),
  );
});

it.each([
  [undefined, [message([2, 2], [3, "k"])]],
  [["a", "b"] as const, [message([1, 1], [2, 3], [3, "k"], [7, "a"]), message([1, 2], [2, 3], [3, "k"], [7, "b"])]],
])("a swap between %j compares the value, or requires that there is none", async (between, comparisons) => {
  const { connection, etcd } = await responding(TXN, transaction(false));
  expect(await connection.swap({ key: "k", value: "v", between })).toEqual({ hasSucceeded: false, read: PAIR });
  expect(etcd.asked[0]?.bytes).toEqual(
    message(...comparisons.map((each) => [1, each] as const), [2, put("k", "v")], [3, get("k")]),
  );
});

it.each([
  [{ "grpc-status": "7", "grpc-message": "a%20b" }, 7, "a b"],
  [{ "grpc-status": "7", "grpc-message": "100%" }, 7, "100%"],
  [{ "grpc-status": "7", "grpc-message": "" }, 7, "status 7"],
  [{ "grpc-status": "7" }, 7, "status 7"],
  [{}, 14, expect.stringContaining("without a status")],
])("the trailers %j are an error with the status %i", (trailers, status, message) => {
  expect(statusError(trailers)).toMatchObject({ name: "GrpcError", status, message });
});

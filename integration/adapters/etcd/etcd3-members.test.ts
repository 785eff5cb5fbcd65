import { Etcd3 } from "etcd3";
import { expect, it, onTestFinished } from "vitest";
import { hostsOf, membersOf } from "../../../adapters/etcd/src/api/etcd3-members.ts";
import { FakeEtcd, PATHS } from "../../../adapters/etcd/test/support/fake-etcd.ts";

// The views depend on private parts of the package, so this test uses the real client.
it("the view of one member logs in there, sends all requests there, and logs in again when its token expires", async () => {
  const [other, own] = [await FakeEtcd.start(), await FakeEtcd.start()];
  const client = new Etcd3({ hosts: [other.url, own.url], auth: { username: "orders", password: "sesame" } });
  onTestFinished(() => client.close());
  expect(hostsOf(client)).toEqual([other, own].map(({ url }) => new URL(url).host));
  expect(membersOf(client)).toBe(membersOf(client));

  const [, member] = membersOf(client).values();
  const request = { key: Buffer.from("a"), range_end: Buffer.from("b") };
  const options = { deadline: Date.now() + 60_000 };
  await member?.withLeader.kv.range(request, options);
  await member?.client.kv.range(request, options);
  own.refuse(PATHS.range, 16, "etcdserver: invalid auth token", 1);
  await member?.withLeader.kv.range(request, options);
  expect(own.of(PATHS.range).map(({ token, demandsLeader }) => [token, demandsLeader])).toEqual([
    ["token-1", true],
    ["token-1", false],
    ["token-1", true],
    ["token-2", true],
  ]);
  expect(other.asked).toEqual([]);
});

import { quietLogger } from "@rollcall/cluster";
import type { Lease, VersionedValues } from "@rollcall/core/lease";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { type ClusterRecord, formatRecord } from "../../src/record/cluster-record.js";
import { RecordClient } from "../../src/record/record-client.js";

const RECORD: ClusterRecord = {
  id: "cluster",
  owner: "a",
  revision: 1,
  disputes: 0,
  arbiter: "record",
  members: [],
  tombstones: [],
};

function clientOf(value: string) {
  const clock = new VirtualClock();
  const warn = vi.fn();
  const values = {
    read: vi.fn<VersionedValues["read"]>(async () => ({ value, version: "7" })),
    replace: vi.fn(async () => "8"),
  };
  const client = new RecordClient({
    clock,
    values,
    key: "record",
    lease: { name: "registry", ttlMs: 5_000 } as Lease,
    logger: { ...quietLogger, warn },
    insists: () => false,
    onRecord() {},
    onSettled() {},
  });
  const read = async () => {
    client.follow(0);
    await clock.advance(5_001);
  };
  return { client, read, values, warn };
}

it.each([
  ["is no JSON", "{"],
  ["has an incomplete accusation", formatRecord({ ...RECORD, accusation: { by: "a" } as never })],
])("a cluster record that %s is reported once, and replaced at its version", async (_, value) => {
  const { client, read, values, warn } = clientOf(value);
  await read();
  await read();
  expect(client.record).toBeUndefined();
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.anything(), expect.stringContaining("is damaged"));
  client.write(RECORD);
  expect(values.replace).toHaveBeenCalledWith(
    "record",
    formatRecord(RECORD),
    expect.objectContaining({ version: "7" }),
  );
});

it("a read of the cluster record that never ends is given up, and the next read clears the problem", async () => {
  const { client, read, values } = clientOf(formatRecord(RECORD));
  values.read.mockReturnValueOnce(new Promise(() => {}));
  await read();
  expect(client.problem).toBe("registry did not respond");
  await read();
  expect([client.problem, client.record]).toMatchObject([undefined, RECORD]);
});

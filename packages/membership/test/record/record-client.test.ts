import { expect, it } from "vitest";
import { type ClusterRecord, formatRecord, parseRecord } from "../../src/record/cluster-record.js";
import { RecordClient } from "../../src/record/machine/record-client.js";
import type { RecordOutput } from "../../src/record/record-io.js";

const RECORD: ClusterRecord = {
  id: "cluster",
  owner: "a",
  revision: 1,
  disputes: 0,
  arbiter: "record",
  members: [],
  tombstones: [],
};

function setUp() {
  const outputs: RecordOutput[] = [];
  const client = new RecordClient({
    emit: (output) => void outputs.push(output),
    where: { lease: "registry", key: "record" },
    restoresRecord: () => false,
  });
  const warnings = () => outputs.flatMap((output) => (output.kind === "log" ? output.message : []));
  return { client, outputs, warnings };
}

it.each([
  ["is no JSON", "{"],
  ["has an incomplete accusation", formatRecord({ ...RECORD, accusation: { by: "a" } as never })],
])("a cluster record that %s is reported once, and replaced at its version", (_, value) => {
  const { client, outputs, warnings } = setUp();
  for (const request of [1, 2]) {
    client.follow(0, request);
    client.respond({ kind: "read", request, record: parseRecord(value), version: "7" }, request);
  }
  expect([client.record, warnings()]).toEqual([undefined, [expect.stringContaining("is damaged")]]);
  client.write(RECORD, 3);
  expect(outputs.at(-1)).toEqual({ kind: "write", request: 3, record: RECORD, version: "7" });
});

it("a read of the cluster record that has failed is reported, and the next read clears the problem", () => {
  const { client, warnings } = setUp();
  client.follow(0, 0);
  client.respond({ kind: "failed", request: 1, problem: "registry did not respond" }, 5_000);
  expect([client.problem, warnings()]).toEqual([
    "registry did not respond",
    ["cannot use the member list in the registry"],
  ]);
  client.follow(0, 5_000);
  client.respond({ kind: "read", request: 2, record: RECORD, version: "7" }, 5_001);
  expect([client.problem, client.record]).toEqual([undefined, RECORD]);
});

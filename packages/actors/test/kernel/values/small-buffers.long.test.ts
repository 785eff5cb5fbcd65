/** Node.js cuts small buffers out of shared blocks of 64 KiB. What outlives its call must not keep such a block alive. */
import { withOptions } from "@rollcall/cluster/actors";
import { expect, it } from "vitest";
import { keptKilobytesOfEach } from "../../../../core/test/support/collect-garbage.js";
import { type WireContext, WireTypes } from "../../../src/kernel/definition/wire-types.js";
import { snapshot } from "../../../src/kernel/values/snapshot.js";
import { fromStored, toStored } from "../../../src/kernel/values/stored-values.js";
import { BatchReader, BatchWriter } from "../../../src/kernel/values/value-batch.js";
import { copyValue, packValue, unpackValue } from "../../../src/kernel/values/value-codec.js";
import { parseRun } from "../../../src/storage/once/fingerprints.js";
import { StoredWorld } from "../../support/stored-world.js";

const context = { types: new WireTypes([]) } as WireContext;
const bytes = Buffer.alloc(32, 7);
const MAX_KILOBYTES = 32;

function usedWriter(): BatchWriter {
  const writer = new BatchWriter(context, 1_000);
  writer.add({ name: "Ada" });
  return writer;
}

function usedReader(): BatchReader {
  const reader = new BatchReader(context, 10);
  usedWriter().take((batch) => reader.read(batch));
  return reader;
}

it.each<[string, () => unknown]>([
  ["the argument of a local call", () => copyValue(context, bytes, { maxDepth: 10, maxMessageBytes: 1_000 })],
  ["the argument of a remote call", () => unpackValue(context, packValue(context, bytes), 10)],
  ["a result that waits for its commit", () => snapshot(bytes, undefined)],
  ["a stored buffer", () => fromStored(context, toStored(context, bytes, 10, 1_000))],
  ["an encoded state or message that waits", () => packValue(context, { name: "Ada" })],
  ["a piece of the index of receipts", () => parseRun("AAAAAAAA")],
  ["the writer of a topic", usedWriter],
  ["the reader of a topic", usedReader],
])("%s keeps no shared block alive", async (_, make) => {
  const kept: unknown[] = [];
  expect(await keptKilobytesOfEach(200, () => kept.push(make()))).toBeLessThan(MAX_KILOBYTES);
  expect(kept).not.toContain(undefined);
});

it("an entity with a list of buffers and a receipt keeps no shared block alive", async () => {
  await using world = new StoredWorld();
  const { boxes } = await world.add();
  const kept: unknown[] = [];
  const script = world.script(async (storage) => {
    storage.list("keys").append(bytes);
    kept.push(await storage.list("keys").slice());
  });
  const call = (index: number) =>
    world.clock.settle(withOptions(boxes.get(`${index}`), { idempotencyKey: "first" }).run(script) as Promise<unknown>);
  await call(-1);
  expect(await keptKilobytesOfEach(200, call)).toBeLessThan(1.5 * MAX_KILOBYTES);
  expect(kept).toHaveLength(201);
});

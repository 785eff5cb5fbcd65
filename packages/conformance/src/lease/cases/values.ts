import { MAX_VALUE_BYTES, type VersionedValue } from "@rollcall/core/lease";
import { check } from "../../verdict.js";
import { group, KEY, type LeaseContext, pause } from "../context/context.js";
import { TestedValue } from "../context/tested-values.js";
import { errorOf, lacksRights } from "./failures.js";
import { RIVALS, SIMILAR_KEYS } from "./owners.js";

const ROUNDS = 5;
const UNUSUAL = [
  "",
  " ",
  "null",
  '{"名前": "注文 😀",  "a":1.0}',
  '\'; -- "$1" \\ \\u0000 %s ? <&>',
  "$owner",
  "\ufeffa\r\n\tb\n",
];

const nodeOf = async (context: LeaseContext) => new TestedValue(await context.create());
const rivalsOf = (context: LeaseContext) => Promise.all(Array.from({ length: RIVALS }, () => nodeOf(context)));

/** Lets all nodes write at once. The values are long, because a registry may keep them in parts. */
async function race(nodes: readonly TestedValue[], expected?: VersionedValue): Promise<VersionedValue> {
  const attempts = nodes.map(async (node, index) => {
    const value = String(index).repeat(3_000 + 500 * index);
    const version = await node.replace(value, expected);
    return version === undefined ? [] : [{ value, version }];
  });
  const winners = (await Promise.all(attempts)).flat();
  const [winner] = winners;
  check(
    winner && winners.length === 1,
    `${winners.length} of ${RIVALS} writes succeeded: compare and write in one atomic step.`,
  );
  await Promise.all(nodes.map((node) => node.is(winner, "only the write that has succeeded may have an effect")));
  return winner;
}

/** `Lease.values`. The cases are skipped for a lease without it. */
export const values = group("values", (it) => {
  it("another node reads each write as soon as it is confirmed", ["values"], async (context) => {
    const [writer, reader] = [await nodeOf(context), await nodeOf(context)];
    let last: VersionedValue | undefined;
    await reader.is(last, "the key is missing");
    for (let round = 0; round < ROUNDS; round++) {
      last = await writer.write(`round ${round}`, last);
      await reader.is(last, "read from the primary, without a cache");
    }
  });

  it("a write with an earlier version has no effect, even if the value is the same", ["values"], async (context) => {
    const node = await nodeOf(context);
    const first = await node.write("same");
    const second = await node.write("same", first);
    for (const outdated of [first, undefined]) {
      check(!(await node.replace("late", outdated)), "an outdated write succeeded: each write needs a new version.");
    }
    await node.is(second, "a refused write must have no effect");
  });

  it("of nodes that create a value at once, one succeeds", ["values"], async (context) => {
    const nodes = await rivalsOf(context);
    // They connect first, so that the writes overlap.
    await Promise.all(nodes.map((node) => node.read()));
    await race(nodes);
  });

  it("of nodes that replace a value at once, one succeeds", ["values"], async (context) => {
    let last = await (await nodeOf(context)).write("first");
    const nodes = await rivalsOf(context);
    for (let round = 0; round < ROUNDS; round++) last = await race(nodes, last);
  });

  it("each key has a value of its own", ["values"], async (context) => {
    const lease = await context.create();
    const written = new Map<TestedValue, VersionedValue>();
    for (const key of [...SIMILAR_KEYS, "orders/$cluster"]) {
      const node = new TestedValue(lease, key);
      written.set(node, await node.write(key.repeat(1_500)));
    }
    await (await context.take(lease, "a", "orders/$first")).release();
    for (const [node, expected] of written) await node.is(expected, "another key has changed it");
  });

  it("a value keeps Japanese, quotes and white space, and may be empty", ["values"], async (context) => {
    const node = await nodeOf(context);
    let last: VersionedValue | undefined;
    for (const value of UNUSUAL) {
      last = await node.write(value, last);
      await node.is(last, "keep the string as it is");
    }
  });

  it("the largest value is kept, and a shorter one replaces all of it", ["values"], async (context) => {
    const node = await nodeOf(context);
    let last: VersionedValue | undefined;
    for (const value of ['"'.repeat(MAX_VALUE_BYTES), "a語😀".repeat(MAX_VALUE_BYTES / 8), "b".repeat(2_500), "c"]) {
      last = await node.write(value, last);
      await node.is(last, `keep up to ${MAX_VALUE_BYTES} bytes`);
    }
  });

  it("a value outlives ttlMs and the lease that has written it", ["values"], async (context) => {
    const lease = await context.create();
    const written = await new TestedValue(lease).write("kept");
    await lease[Symbol.asyncDispose]?.();
    await pause(1.1 * lease.ttlMs);
    await (await nodeOf(context)).is(written, "a value has no holder, and never expires");
  });

  it("a value and its version survive a restart of the registry", ["values", "restart"], async (context) => {
    const node = await nodeOf(context);
    const written = await node.write("kept");
    await context.restart();
    await node.reachedWithin(context.timing.expiryMs, "connect again");
    await node.is(written, "confirm a write only when it is durable");
    await node.write("next", written);
  });

  it("the version of a deleted value is never valid again", ["values", "forget"], async (context) => {
    const node = await nodeOf(context);
    const deleted = await node.write("same");
    await context.forget(KEY);
    check(!(await node.replace("late", deleted)), "a write with a version has created a missing key.");
    await node.is(undefined, "the key was deleted");
    await node.write("same");
    check(!(await node.replace("late", deleted)), "a version was repeated after the deletion: use random versions.");
  });

  it("a delayed write does not overwrite a later one", ["values", "door"], async (context) => {
    const { lease, door } = await context.createWithDoor();
    const [slow, other] = [new TestedValue(lease), await nodeOf(context)];
    const first = await slow.write("first");
    await door.stall();
    // It may time out, which leaves its outcome unknown.
    const delayed = Promise.allSettled([slow.replace("delayed", first)]);
    const later = await other.write("later", first);
    await door.open();
    await delayed;
    await other.is(later, "the registry has to compare the version, not the client");
  });

  it(
    "an outage is an error, not a missing value or a conflict, and reads work after it",
    ["values", "door"],
    async (context) => {
      const { lease, door } = await context.createWithDoor();
      const node = new TestedValue(lease);
      const written = await node.write("kept");
      for (const fault of ["refuse", "stall"] as const) {
        await door[fault]();
        const errors = await Promise.all([
          errorOf(node.read(), "read in an outage", lease.ttlMs),
          errorOf(node.replace("other"), "replace in an outage", lease.ttlMs),
        ]);
        for (const { code, retryable } of errors)
          check(retryable, `an outage must have a retryable error, not ${code}.`);
        await door.open();
        await node.reachedWithin(context.timing.settleMs, "connect again without a backoff");
        await node.is(written, "an outage must not change it");
      }
    },
  );

  it("a write of a value without the rights says so", ["values", "rights"], (context) =>
    lacksRights(context, (lease) => new TestedValue(lease).replace("refused"), "replace"),
  );
});

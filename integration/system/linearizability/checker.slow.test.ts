import { describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { findPorcupine } from "../../harness/servers/install/porcupine.ts";
import { check, type History, type Operation } from "./support/checker.ts";
import type { Result } from "./support/protocol.ts";

const porcupine = (await findServer("porcupine", findPorcupine)) as Program;

type Input = Omit<Operation, "calledAt" | "response">;
/** An input with its result. Without one, the outcome is unknown. */
type Step = readonly [Input, Result?];
type Case = readonly [name: string, model: History["model"], ...steps: Step[]];

const write = (value: string): Input => ({ method: "write", value });
const swap = (expected: string, value: string): Input => ({ method: "compareAndSet", expected, value });
const append = (value: string): Input => ({ method: "append", value });
const deposit = (amount: number): Input => ({ method: "deposit", amount });
const withdraw = (amount: number): Input => ({ method: "withdraw", amount });
const DELETE: Input = { method: "delete" };

const written = (value: string): Step => [write(value), {}];
const appended = (value: string, number: number): Step => [append(value), { number }];
const holds = (value: string): Step => [{ method: "read" }, { value }];
const lists = (...values: string[]): Step => [{ method: "read" }, { values }];
const balance = (number: number): Step => [{ method: "balance" }, { number }];
const FIVE: Step = [deposit(5), { number: 5 }];

const GOOD: readonly Case[] = [
  ["a register that is written and deleted", "register", holds(""), written("a"), holds("a"), [DELETE, {}], holds("")],
  ["a compare-and-set that matches", "register", written("a"), [swap("a", "b"), { value: "a" }], holds("b")],
  ["a compare-and-set that does not match", "register", written("a"), [swap("x", "b"), { value: "a" }], holds("a")],
  ["an unconfirmed write that takes effect late", "register", [write("a")], written("b"), holds("b"), holds("a")],
  ["an unconfirmed write that never takes effect", "register", [write("a")], holds("")],
  ["a list that grows", "list", lists(), appended("a", 0), appended("b", 1), lists("a", "b")],
  ["an unconfirmed append that takes effect", "list", [append("a")], appended("b", 1), lists("a", "b")],
  ["an account that is emptied", "account", FIVE, [withdraw(5), { number: 0 }], balance(0)],
  ["a refusal for insufficient funds", "account", FIVE, [withdraw(6), { isRefused: true }], balance(5)],
  ["an unconfirmed deposit that takes effect late", "account", [deposit(5)], balance(0), balance(5)],
];

/** The last step of each is wrong. */
const BAD: readonly Case[] = [
  ["a stale read of a register", "register", written("a"), written("b"), holds("a")],
  ["a read of a deleted value", "register", written("a"), [DELETE, {}], holds("a")],
  ["a compare-and-set on a stale value", "register", written("a"), written("b"), [swap("a", "c"), { value: "a" }]],
  ["an unconfirmed write that is taken back", "register", [write("a")], holds("a"), holds("")],
  ["a stale read of a list", "list", appended("a", 0), appended("b", 1), lists("a")],
  ["two appends in one place", "list", appended("a", 0), appended("b", 0)],
  ["entries in the wrong order", "list", appended("a", 0), appended("b", 1), lists("b", "a")],
  ["an unconfirmed append that takes effect twice", "list", [append("a")], lists("a"), lists("a", "a")],
  ["a stale balance", "account", FIVE, balance(0)],
  ["a refusal although the funds suffice", "account", FIVE, [withdraw(5), { isRefused: true }]],
  ["an overdraft", "account", FIVE, [withdraw(6), { number: -1 }]],
];

/** Each step ends before the next one begins. */
function inSequence(model: History["model"], steps: readonly Step[]): History {
  const operations = steps.map(([input, result], at) => ({
    ...input,
    calledAt: 10 * at,
    response: result && { ...result, at: 10 * at + 5 },
  }));
  return { key: "k", model, operations };
}

describe.skipIf(!porcupine)("the checker", () => {
  it.for(GOOD)("accepts %s", async ([, model, ...steps]) => {
    expect(await check(porcupine, [inSequence(model, steps)])).toEqual([{ key: "k", result: "linearizable" }]);
  });

  it.for(BAD)("refuses %s, and names the operation", async ([, model, ...steps]) => {
    const verdict = { key: "k", result: "refused", stuckAt: steps.length - 1 };
    expect(await check(porcupine, [inSequence(model, steps)])).toEqual([verdict]);
  });

  it("accepts an old value only from a read that overlaps the write", async () => {
    const readAt = (calledAt: number): History => ({
      key: "k",
      model: "register",
      operations: [
        { ...write("a"), calledAt: 0, response: { at: 10 } },
        { method: "read", calledAt, response: { at: 20, value: "" } },
      ],
    });
    expect(await check(porcupine, [readAt(9), readAt(11)])).toMatchObject([
      { result: "linearizable" },
      { result: "refused" },
    ]);
  });

  it("decides on many unconfirmed appends whose order only the last read shows", async () => {
    const values = Array.from({ length: 30 }, (_, number) => `${number}`);
    const unknown = values.map((value): Step => [append(value)]);
    const reads = [lists(...values.toReversed()), lists(...values, "never appended")];
    const verdicts = await check(
      porcupine,
      reads.map((read) => inSequence("list", [...unknown, read])),
    );
    expect(verdicts.map(({ result }) => result)).toEqual(["linearizable", "refused"]);
  });

  it("reports a timeout if the search is too large", async () => {
    const unknown = Array.from({ length: 30 }, (_, number): Step => [write(`${number}`)]);
    const history = inSequence("register", [...unknown, holds("never written")]);
    expect(await check(porcupine, [history], 50)).toEqual([{ key: "k", result: "timeout" }]);
  });

  it("fails if the model does not have a method", async () => {
    await expect(check(porcupine, [inSequence("list", [FIVE])])).rejects.toThrow('has no method "deposit"');
  });
});

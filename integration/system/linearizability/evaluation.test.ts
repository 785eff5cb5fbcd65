import { describe, expect, it } from "vitest";
import { audit } from "./support/audit.ts";
import type { StoredKey } from "./support/database.ts";
import { historiesOf } from "./support/histories.ts";
import type { Call, Outcome, Request, Result } from "./support/protocol.ts";
import { findTooFew, findUnwritable } from "./support/round.ts";
import { auditWallets } from "./support/wallet-audit.ts";

const [LIST, REGISTER, FROM, TO] = ["list-1.0", "register-1.0", "account-1.0", "account-1.1"];
const TRANSFER: Request = { method: "transfer", amount: 5, to: TO };
const UNKNOWN: Outcome = { failure: { at: 2, code: "TIMED_OUT", isSafeToRepeat: false } };
const SAFE: Outcome = { failure: { at: 2, code: "STORE_UNAVAILABLE", isSafeToRepeat: true } };

const confirmed = (result: Result = {}, at = 2): Outcome => ({ response: { ...result, at } });
const stored = (keys: Record<string, StoredKey>) => new Map(Object.entries(keys));
function call(id: string, key: string, request: Request, outcome: Outcome = {}, host = "10.1.0.1"): Call {
  return { ...request, ...outcome, id, key, host, calledAt: 1 };
}

describe("a history", () => {
  it("has an unconfirmed write as open-ended if it is stored, unless it is safe to repeat", () => {
    const append = (id: string, outcome?: Outcome) => call(id, LIST, { method: "append" }, outcome);
    const calls = [append("failed", UNKNOWN), append("killed"), append("absent", UNKNOWN), append("safe", SAFE)];
    const entries = ["failed", "killed", "safe"];
    expect(historiesOf(calls, stored({ [LIST]: { entries } }), 9)[0]?.operations).toEqual([
      { method: "append", value: "failed", calledAt: 1 },
      { method: "append", value: "killed", calledAt: 1 },
      { method: "read", calledAt: 9, response: { at: 9, values: entries } },
    ]);
  });

  it("of a register keeps unconfirmed deletions, and the unconfirmed writes that a call has seen", () => {
    const calls = [
      call("seen", REGISTER, { method: "write" }, UNKNOWN),
      call("unseen", REGISTER, { method: "write" }, UNKNOWN),
      call("deletion", REGISTER, { method: "delete" }, UNKNOWN),
      call("swap", REGISTER, { method: "compareAndSet", expected: "" }, confirmed({ value: "seen" })),
    ];
    const operations = historiesOf(calls, stored({}), 9)[0]?.operations ?? [];
    expect(operations.map(({ method, value }) => value ?? method)).toEqual(["seen", "deletion", "swap", "read"]);
  });

  it("has a transfer as a withdrawal and a deposit, and a refused one only as a withdrawal", () => {
    const calls = [
      call("a", FROM, TRANSFER, confirmed({ number: 1, received: 7 })),
      call("b", FROM, TRANSFER, confirmed({ isRefused: true })),
    ];
    expect(historiesOf(calls, stored({}), 9).map(({ operations }) => operations.slice(0, -1))).toMatchObject([
      [
        { method: "withdraw", amount: 5, response: { number: 1 } },
        { method: "withdraw", response: { isRefused: true } },
      ],
      [{ method: "deposit", amount: 5, response: { number: 7 } }],
    ]);
  });
});

describe("the audit", () => {
  it("finds confirmed writes that are missing, in another place or stored twice", () => {
    const calls = ["a", "b", "c"].map((id, number) => call(id, LIST, { method: "append" }, confirmed({ number })));
    const findings = (...entries: string[]) => audit(calls, [], stored({ [LIST]: { entries } }), 9);
    expect(findings("a", "b", "c")).toMatchObject({ lostWrites: [], doubleWrites: [] });
    expect(findings("a", "c").lostWrites).toEqual([`b to ${LIST}`, `c to ${LIST}`]);
    expect(findings("a", "b", "c", "a").doubleWrites).toEqual([LIST]);
  });

  it("allows a withdrawal without its deposit only if the transfer has failed, and never the reverse", () => {
    const calls = [
      call("a", FROM, TRANSFER, UNKNOWN),
      call("b", FROM, TRANSFER, confirmed()),
      call("c", FROM, TRANSFER),
    ];
    expect(audit(calls, [], stored({ [FROM]: { entries: ["a", "b"] }, [TO]: { entries: ["c"] } }), 9)).toMatchObject({
      lostWrites: [`b to ${FROM}`],
      uncoveredDeposits: [`c to ${FROM}`],
    });
  });

  it("finds confirmed alarms that have not fired, except recent ones that are still set", () => {
    const alarm = (id: string, at: number) => call(id, LIST, { method: "append", alarmInMs: 0 }, confirmed({}, at));
    const calls = [alarm("fired", 2), alarm("overdue", 2), alarm("recent", 10), alarm("gone", 10)];
    const { lostAlarms } = audit(
      calls,
      [],
      stored({ [LIST]: { fired: ["fired"], pending: ["overdue", "recent"] } }),
      9,
    );
    expect(lostAlarms).toEqual([`overdue to ${LIST}`, `gone to ${LIST}`]);
  });

  it("finds an occurrence of a job that ran twice, with its nodes", () => {
    const run = (job: string, time: string, host: string) => ({ job, time, host });
    const runs = [run("x", "8:00", "a"), run("y", "8:00", "a"), run("x", "8:01", "a"), run("x", "8:01", "b")];
    expect(audit([], runs, stored({}), 9).doubleRuns).toEqual(["x at 8:01 on a and b"]);
  });
});

describe("the audit of wallets", () => {
  const ledger = { generation: "g", start: 0, firstPage: 0, nextPage: 1, full: [], tail: [{ id: "7" }] };
  const lists = { ledger, recent: { ...ledger, generation: "trimmed", start: 2 } };
  const page = JSON.stringify({ from: 0, entries: [{ id: "1" }, { id: "2" }] });
  const right = { to: "a", balance: 0, entries: ["1", "2", "7"], credits: ["1", "2"], refunds: ["7"] };

  it.for<[string, object, string[], object]>([
    ["nothing in a correct wallet", {}, ["g.0"], {}],
    ["money that is missing", { balance: -1 }, ["g.0"], { wrongSum: ["-1 instead of 0"] }],
    ["credits in the wrong order", { credits: ["2", "1"] }, ["g.0"], { wrongSends: ["a"] }],
    ["a double refund", { refunds: ["7", "7"] }, ["g.0"], { wrongSends: ["a"] }],
    ["a missing page", {}, [], { wrongLedgers: ["a"] }],
    ["a page of a deleted list", {}, ["g.0", "deleted.0"], { leftPages: ["deleted.0"] }],
    ["a page with only trimmed entries", {}, ["g.0", "trimmed.0"], { leftPages: ["trimmed.0"] }],
  ])("finds %s", ([, changes, pages, found]) => {
    const rows = [
      {
        collection: "wallet",
        key: "a",
        state: JSON.stringify({ lists }),
        values: { ...right, ...changes },
        pending: [],
      },
      ...pages.map((key) => ({ collection: "wallet~pages", key, state: page, values: {}, pending: [] })),
    ];
    expect(auditWallets(rows)).toEqual({ wrongSum: [], wrongSends: [], wrongLedgers: [], leftPages: [], ...found });
  });
});

describe("a round proves nothing", () => {
  it("if too few reads or writes are confirmed", () => {
    const many = (request: Request, outcome: Outcome) => Array<Call>(100).fill(call("a", REGISTER, request, outcome));
    const reads = many({ method: "read" }, confirmed());
    expect(findTooFew([...reads, ...many({ method: "write" }, confirmed())])).toEqual([]);
    expect(findTooFew([...reads, ...many({ method: "write" }, SAFE)])).toEqual(["only 0 writes are confirmed"]);
  });

  it("if a key or a node has no confirmed write", () => {
    const calls = [
      call("a", REGISTER, { method: "write" }, confirmed(), "10.1.0.1"),
      call("b", REGISTER, { method: "write" }, confirmed(), "10.1.0.2"),
      call("c", REGISTER, { method: "read" }, confirmed(), "10.1.0.3"),
      call("d", LIST, { method: "append" }, SAFE),
    ];
    expect(findUnwritable(calls, [REGISTER, LIST])).toEqual([
      `${LIST} has no confirmed write (STORE_UNAVAILABLE)`,
      "10.1.0.3 has no confirmed write (no failure)",
    ]);
  });
});

import { expect, it, onTestFinished, vi } from "vitest";
import { stderrLogger } from "../src/index.js";

/** The lines that the logger writes, without their time. */
function linesOf(log: () => void): string[] {
  const error = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => error.mockRestore());
  log();
  return error.mock.calls.map(([, line]) => String(line).replace(/^\S+Z /, ""));
}

it("writes warnings and errors with their details, and no other levels", () => {
  const details = { peer: "10.0.0.7:7337", since: new Date(0), waitedFor: ["a", "b"], none: undefined, runs: false };
  const lines = linesOf(() => {
    for (const level of ["debug", "info", "warn"] as const) stderrLogger[level](details, "100%s slow");
    stderrLogger.error({}, "broken");
  });
  expect(lines).toEqual([
    "rollcall warn: 100%s slow | peer: 10.0.0.7:7337 | since: 1970-01-01T00:00:00.000Z | waitedFor: a, b | runs: false",
    "rollcall error: broken",
  ]);
});

it("keeps strings of users and peers in one line of limited length", () => {
  const lines = linesOf(() => stderrLogger.warn({ key: "部屋\n\u001b[2J", long: "x".repeat(1e6) }, "a\rb"));
  expect(lines).toEqual([`rollcall warn: a\\u000db | key: 部屋\\n\\u001b[2J | long: ${"x".repeat(1_000)}…`]);
});

it("shows the code and the cause of an error, without credentials", () => {
  const cause = new Error("no route to postgres://me:hunter2@db/shop");
  const err = Object.assign(new Error("cannot ask", { cause }), { code: "UNAVAILABLE" });
  expect(linesOf(() => stderrLogger.error({ err }, "failed"))).toEqual([
    "rollcall error: failed | err: UNAVAILABLE cannot ask, caused by no route to postgres://…@db/shop",
  ]);
});

it("writes a line for a thrown value that cannot be read", () => {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  expect(linesOf(() => stderrLogger.error({ err: proxy }, "failed"))).toEqual([
    "rollcall error: failed | err: something that cannot be read",
  ]);
});

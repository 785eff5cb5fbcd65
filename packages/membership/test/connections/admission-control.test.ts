import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { AdmissionControl } from "../../src/connections/admission-control.js";
import type { AssociationsContext } from "../../src/connections/associations-context.js";
import type { Reject } from "../../src/connections/handshake/handshake-message.js";
import { quietLogger } from "../../src/logging/logger.js";
import type { AdmissionCandidate, AdmissionHook } from "../../src/settings/membership-settings.js";
import { node } from "../support/nodes.js";

const candidate: AdmissionCandidate = {
  node: node(2),
  metadata: { zone: "a" },
  remote: "10.0.0.2:50001",
  certificate: undefined,
  dialledBy: "them",
};

function admissionControl(hook: unknown, maxQuestions = 10) {
  const clock = new VirtualClock();
  const warnings: { details: object; message: string }[] = [];
  const control = new AdmissionControl({
    admission: hook as AdmissionHook | undefined,
    options: { admissionTimeoutMs: 1_000, maxHandshakes: maxQuestions },
    view: { self: node(1), member: (id: string) => (id === node(3).id ? {} : undefined) },
    clock,
    logger: { ...quietLogger, warn: (details: object, message: string) => warnings.push({ details, message }) },
  } as unknown as AssociationsContext);
  const ask = (who = candidate, settle: (refusal: Reject | undefined) => void = () => {}) =>
    control.decide<undefined>(who, () => undefined, settle);
  const answer = () => clock.settle(new Promise<Reject | undefined>((resolve) => ask(candidate, resolve)));
  return { clock, warnings, ask, answer };
}

const never = () => new Promise<never>(() => {});

describe("calls of the admission hook", () => {
  it("the hook gets the candidate's node, address and metadata", async () => {
    const asked: unknown[] = [];
    const { answer } = admissionControl((who: unknown) => {
      asked.push(who);
      return true;
    });
    expect([await answer(), asked]).toEqual([undefined, [candidate]]);
  });

  it("the hook is not called for members, and no decision is made without a hook", () => {
    const settled: unknown[] = [];
    const settle = (refusal: unknown) => settled.push(refusal);
    expect(admissionControl(never).ask({ ...candidate, node: node(3) }, settle)).toBeUndefined();
    expect(admissionControl(undefined).ask(candidate, settle)).toBeUndefined();
    expect(settled).toEqual([undefined, undefined]);
  });
});

describe("admitted candidates", () => {
  it.each<[string, AdmissionHook]>([
    ["at once", () => true],
    ["later", async () => true],
  ])("a candidate is admitted when the hook returns true %s", async (_, hook) => {
    const { answer, clock } = admissionControl(hook);
    expect([await answer(), clock.pending]).toEqual([undefined, 0]);
  });
});

describe("refused candidates", () => {
  it.each<[string, unknown, string, string[]]>([
    ["returns a reason", () => "no room for you", "does not admit .*no room for you", []],
    ["returns a reason later", async () => "no room for you", "does not admit .*no room for you", []],
    ["returns false", () => false, "does not admit", []],
    ["returns nothing", () => {}, "could not decide; see its log", ["returned neither true nor a reason"]],
    ["returns another value", () => ({ admit: true }), "could not decide", ["returned neither true nor a reason"]],
    [
      "throws",
      () => {
        throw new Error("password of the database: 1234");
      },
      "could not decide",
      ["settings.admission failed"],
    ],
    ["rejects", () => Promise.reject(new Error("password: 1234")), "could not decide", ["settings.admission failed"]],
    ["never answers", never, "within 1000 ms", ["has not responded within 1000 ms"]],
  ])(
    "a candidate is refused when the hook %s, and only this node's log has the error",
    async (_, hook, reason, warned) => {
      const { answer, clock, warnings } = admissionControl(hook);
      const refusal = await answer();
      expect(refusal).toEqual({ kind: "reject", code: "NOT_ADMITTED", reason: expect.stringMatching(reason) });
      expect(refusal?.reason).not.toContain("1234");
      expect(warnings.map(({ message }) => message)).toEqual(warned.map((each) => expect.stringContaining(each)));
      expect(clock.pending).toBe(0);
    },
  );

  it("with a reason that is one line of bounded length", async () => {
    const { answer } = admissionControl(() => `two\nlines\u001b[31m ${"x".repeat(1_000)}`);
    expect((await answer())?.reason).toMatch(/: two lines \[31m x{180,190}$/);
  });

  it("the reason for a refusal is one line of limited length", async () => {
    const waiting: (() => void)[] = [];
    const { answer, ask } = admissionControl(() => new Promise((resolve) => waiting.push(() => resolve(true))), 2);
    // Cancelled calls count until the hook has returned.
    ask()?.();
    ask()?.();
    expect((await answer())?.reason).toMatch(/already waits for 2 responses of its admission hook/);
    for (const settle of waiting.splice(0)) settle();
    await Promise.resolve();
    await Promise.resolve();
    const last = answer();
    waiting[0]?.();
    expect(await last).toBeUndefined();
  });
});

it.each<[string, (control: ReturnType<typeof admissionControl>) => unknown]>([
  [
    "candidates above the limit of pending calls are refused until the hook has returned",
    ({ clock }) => clock.advance(1_000),
  ],
  ["the response is no longer needed", () => {}],
])("the signal of the hook aborts when %s", async (what, wait) => {
  let seen: AbortSignal | undefined;
  const hookWorld = admissionControl((_: unknown, { signal }: { signal: AbortSignal }) => {
    seen = signal;
    return never();
  });
  const cancel = hookWorld.ask();
  expect(seen?.aborted).toBe(false);
  if (what === "time is up") await wait(hookWorld);
  else cancel?.();
  expect([seen?.aborted, hookWorld.clock.pending]).toEqual([true, 0]);
});

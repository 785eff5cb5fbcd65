import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { Waits } from "../src/waits.js";

function world() {
  const clock = new VirtualClock();
  return { clock, waits: new Waits(clock) };
}

const never = () => undefined;
const describeIt = () => "3 of 5 are there";

describe("a wait", () => {
  it("a wait resolves at once if its condition holds, and leaves no timer", async () => {
    const { clock, waits } = world();
    await expect(waits.until(() => "here", { timeoutMs: 100 }, describeIt)).resolves.toBe("here");
    expect(clock.pending).toBe(0);
  });

  it("a wait checks its condition after changes, and not in between", async () => {
    const { clock, waits } = world();
    let value: string | undefined;
    let looked = 0;
    const probe = () => {
      looked++;
      return value;
    };
    const wait = waits.until(probe, { timeoutMs: 100_000 }, describeIt);
    await clock.advance(50_000);
    expect(looked).toBe(1);
    waits.check();
    value = "here";
    waits.check();
    await expect(wait).resolves.toBe("here");
    waits.check();
    expect(looked).toBe(3);
    expect(clock.pending).toBe(0);
  });

  it("a wait that times out has the time and the last state in its error", async () => {
    const { clock, waits } = world();
    const wait = waits.until(never, { timeoutMs: 250 }, describeIt);
    const outcome = expect(wait).rejects.toMatchObject({
      code: "WAIT_TIMED_OUT",
      message: expect.stringMatching(/250 ms.*3 of 5 are there/),
    });
    await clock.advance(250);
    await outcome;
  });

  it("a wait without a limit never times out", async () => {
    const { clock, waits } = world();
    let value: number | undefined;
    const wait = waits.until(() => value, {}, describeIt);
    expect(clock.pending).toBe(0);
    await clock.advance(10_000_000);
    value = 0;
    waits.check();
    await expect(wait).resolves.toBe(0);
  });

  it("a wait rejects with the signal's reason, whether it aborts before or during the wait", async () => {
    const { clock, waits } = world();
    const reason = new Error("changed my mind");
    const controller = new AbortController();
    const wait = waits.until(never, { timeoutMs: 100, signal: controller.signal }, describeIt);
    controller.abort(reason);
    await expect(wait).rejects.toBe(reason);
    await expect(waits.until(() => "here", { signal: controller.signal }, describeIt)).rejects.toBe(reason);
    expect(clock.pending).toBe(0);
  });

  it("a wait rejects with the error of its condition", async () => {
    const { clock, waits } = world();
    let gone = false;
    const probe = () => {
      if (gone) throw new Error("it will never be");
      return undefined;
    };
    const wait = waits.until(probe, { timeoutMs: 100 }, describeIt);
    gone = true;
    waits.check();
    await expect(wait).rejects.toThrow("it will never be");
    expect(clock.pending).toBe(0);
  });

  it("all waits reject when the system ends, and later ones unless their condition holds", async () => {
    const { clock, waits } = world();
    const wait = waits.until(never, { timeoutMs: 100 }, describeIt);
    waits.end();
    await expect(wait).rejects.toMatchObject({ code: "SHUT_DOWN" });
    await expect(waits.until(never, {}, describeIt)).rejects.toMatchObject({ code: "SHUT_DOWN" });
    await expect(waits.until(() => "here", {}, describeIt)).resolves.toBe("here");
    expect(clock.pending).toBe(0);
  });
});

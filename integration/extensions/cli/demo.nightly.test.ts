import { describe, expect, it } from "vitest";
import { pauseProcess } from "../../harness/processes/pause.ts";
import { DemoRun } from "./support/demo-run.ts";
import { expectWholeScenario } from "./support/scenario.ts";

it.each(["mdns", "file"])(
  "the demonstration with --discovery %s shows all events in order, exits with 0, and leaves no process or file",
  (discovery) => expectWholeScenario(discovery),
);

describe("the demonstration", () => {
  it("prints plain text if its output is not a terminal", async () => {
    await using demo = new DemoRun(["--nodes", "2", "--discovery", "file"]);
    expect(await demo.exited).toEqual({ code: 0, signal: null });
    expect(demo.stdout).not.toContain("\u001b");
    expect(demo.stdout).toMatch(/^2 processes on this machine form one cluster\n/);
    for (const line of [
      /^Step 1 of 8: /m,
      /^ +\d+\.\d\d s {2}[AB] {2}finds [AB]$/m,
      /^ +\d+\.\d\d s {2}[AB] {2}sees [AB] joining$/m,
      /^ +\d+\.\d\d s {2}[AB] {2}is the leader$/m,
      /^ +\d+\.\d\d s {2}C {2}is up$/m,
      /^ +\d+\.\d\d s {2}[AB] {2}calls the greeters? of [ABC]/m,
      /^ +\d+\.\d\d s {2}[ABC] {2}hosts the singleton, which continues at \d$/m,
      /^ +\d+\.\d\d s {2}[ABC] {2}no longer hosts the singleton$/m,
      /^ +\d+\.\d\d s {2}[ABC] {2}is notified that the greeters? of [ABC]/m,
      /^ +\d+\.\d\d s {2}[ABC] {2}sees [ABC] removed$/m,
      /^ +\d+\.\d\d s {2}[ABC] {2}is killed: SIGKILL to process \d+$/m,
      /^ +\d+\.\d\d s {2}[ABC] {2}process ended by SIGKILL$/m,
      /^ +\d+\.\d\d s {2}[ABC] {2}sees [ABC] unreachable$/m,
      /^ +\d+\.\d\d s {2}D {2}runs as process \d+ and listens on 127\.0\.0\.1:\d+$/m,
      /^ +failures +1 other member, none suspect or unreachable; local health is /m,
      /^ +downing +timeout\(1000 ms\): No member is unreachable\.$/m,
      /^ +status +up \(UP: the node is up\)$/m,
      /^Done: 8 of 8 steps in \d+\.\d\d s\.$/m,
    ]) {
      expect(demo.stdout).toMatch(line);
    }
  });

  it("prints colours with FORCE_COLOR", async () => {
    await using demo = new DemoRun(["--nodes", "2", "--discovery", "file"], { env: { FORCE_COLOR: "1" } });
    expect(await demo.exited).toEqual({ code: 0, signal: null });
    expect(demo.stdout).toContain("\u001b[36mA\u001b[39m");
  });
});

describe("the demonstration fails, with code 1 and a reason,", () => {
  it("if a process does not respond", async () => {
    await using demo = new DemoRun(["--json", "--step-timeout", "10"]);
    const { pid, node } = await demo.until(({ event }) => event === "listening");
    pauseProcess(pid as number);
    expect(await demo.exited).toEqual({ code: 1, signal: null });
    const failed = demo.events.find(({ event }) => event === "step-failed");
    expect(failed?.afterMs).toBeGreaterThanOrEqual(10_000);
    expect(failed?.missing).toEqual(expect.arrayContaining([expect.stringMatching(`\\b${node}\\b`)]));
    const explained = demo.events.filter(({ event }) => event === "explanation").map((each) => each.node);
    expect(explained).not.toContain(node);
    expect(explained.length).toBeGreaterThan(0);
    expect(demo.events).toContainEqual(expect.objectContaining({ text: `${node} (process ${pid}) does not respond.` }));
    expect(demo.events.at(-1)).toMatchObject({ event: "summary", ok: false });
    expect(demo.survivors).toEqual([]);
  });

  it("if a process is killed, without waiting for the time-out", async () => {
    await using demo = new DemoRun(["--json", "--step-timeout", "3600"]);
    const { pid, node } = await demo.until(({ event }) => event === "listening");
    process.kill(pid as number, "SIGKILL");
    expect(await demo.exited).toEqual({ code: 1, signal: null });
    const failed = demo.events.find(({ event }) => event === "step-failed");
    expect(failed?.missing).toContain(`${node} has ended: SIGKILL ended process ${pid}`);
    expect(demo.survivors).toEqual([]);
  });

  it("if the file cannot be created", async () => {
    await using demo = new DemoRun(["--discovery", "file"], { env: { TMPDIR: "/proc/self/nowhere" } });
    expect(await demo.exited).toEqual({ code: 1, signal: null });
    expect(demo.stderr).toMatch(/^rollcall demo: .*TMPDIR.*ENOENT/);
  });
});

import { describe, expect, it } from "vitest";
import { until } from "../../harness/until.ts";
import { type DemoEvent, DemoRun, groupIsEmpty } from "./support/demo-run.ts";

const begun = ({ event }: DemoEvent) => event === "found";
const staysUp = ({ event, text }: DemoEvent) => event === "note" && String(text).includes("Ctrl-C");

function npmStart(...args: string[]): DemoRun {
  const command = ["npm", "start", "--silent", "--"];
  return new DemoRun(["--json", "--discovery", "file", ...args], { command, env: { ROLLCALL_BUILT: "1" } });
}

describe("npm start", () => {
  it.each(["SIGTERM", "SIGINT"] as const)(
    "shuts down every process and exits with 0 when only npm receives %s",
    async (signal) => {
      await using demo = npmStart("--keep");
      await demo.until(staysUp);
      demo.signal(signal);
      expect(await demo.exited).toEqual({ code: 0, signal: null });
      expect(demo.events.at(-1)).toMatchObject({ event: "summary", ok: true, stepsDone: 8 });
      await until(() => groupIsEmpty(demo.pid), "no process is left");
    },
  );

  it("exits with 0 and leaves no process when Ctrl-C reaches it from the terminal and from npm", async () => {
    await using demo = npmStart("--keep");
    await demo.until(staysUp);
    demo.signalGroup("SIGINT");
    expect(await demo.exited).toEqual({ code: 0, signal: null });
    expect(demo.events.at(-1)).toMatchObject({ event: "summary", ok: true, stepsDone: 8 });
    await until(() => groupIsEmpty(demo.pid), "no process is left");
  });

  it("exits with the code of the demonstration when it is interrupted early", async () => {
    await using demo = npmStart();
    await demo.until(begun);
    demo.signal("SIGTERM");
    expect(await demo.exited).toEqual({ code: 143, signal: null });
    await until(() => groupIsEmpty(demo.pid), "no process is left");
  });
});

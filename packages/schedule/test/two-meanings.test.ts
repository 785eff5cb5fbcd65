import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { type ScheduleOptions, schedule } from "../src/index.js";

/** The first run after 1 January 2030, on a machine in this time zone. */
async function firstRun(
  machineZone: string,
  expression: string,
  options?: ScheduleOptions,
): Promise<string | undefined> {
  const before = process.env.TZ;
  onTestFinished(() => {
    if (before === undefined) delete process.env.TZ;
    else process.env.TZ = before;
  });
  process.env.TZ = machineZone;
  await using world = new SimulatedCluster({ backend: true, startsAt: new Date("2030-01-01T00:00:30Z") });
  return schedule(await world.start(), "report", expression, () => {}, options)
    .nextRun?.toISOString()
    .slice(0, 16);
}

const refusal = (words: string) => ({ code: "INVALID_OPTION", message: expect.stringContaining(words) });

describe("an expression with days of the month and of the week", () => {
  it.each([
    ["0 9 1-7 * 1", "+1"],
    ["0 0 9 14 * MON", "+MON"],
    ["0 9 */2 * FRI", "+FRI"],
  ])("such as %s is refused, and the error suggests %s", async (expression, weekday) => {
    await expect(firstRun("UTC", expression)).rejects.toMatchObject(refusal(`Write ${weekday} `));
  });

  it("runs on the days that match both if it has a plus", async () => {
    expect(await firstRun("UTC", "0 9 1-7 * +MON")).toBe("2030-01-07T09:00");
  });

  it.each(["0 9 7 * *", "0 9 7 * ?", "0 9 ? * MON", "0 9 * * MON#1"])("is not %s, which runs", async (expression) => {
    expect(await firstRun("UTC", expression)).toBe("2030-01-07T09:00");
  });
});

describe("a job without a time zone", () => {
  it.each(["0 9 * * *", "0 0 9 * * *", "0 * * * MON", "0 * 1 * *", "0 9-17 * * *", "@daily"])(
    "is refused for %s on a machine in New York, and the error names that zone",
    async (expression) => {
      const zone = "America/New_York";
      await expect(firstRun(zone, expression)).rejects.toMatchObject(refusal(`{ timezone: "${zone}" }`));
    },
  );

  it("is refused in winter on a machine that leaves UTC in summer", async () => {
    await expect(firstRun("Europe/London", "0 9 * * *")).rejects.toMatchObject(refusal("needs a time zone"));
  });

  it.each(["* * * * *", "*/10 * * * * *", "15 * * * *", "0 */6 * * *", "@hourly"])(
    "runs for the interval %s on a machine in New York",
    async (expression) => expect(await firstRun("America/New_York", expression)).toMatch(/^2030-01-01T0/),
  );

  it("runs in UTC on a machine in UTC", async () => {
    expect(await firstRun("Etc/UTC", "0 9 * * *")).toBe("2030-01-01T09:00");
  });
});

it("a job with a time zone ignores the zone of the machine", async () => {
  expect(await firstRun("America/New_York", "0 9 * * *", { timezone: "UTC" })).toBe("2030-01-01T09:00");
});

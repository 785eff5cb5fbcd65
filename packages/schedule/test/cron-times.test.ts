import { describe, expect, it } from "vitest";
import { CronTimes } from "../src/cron-times.js";

/** The times after a start, as ISO texts without the seconds. */
function timesOf(expression: string, timezone: string, from: string, count: number): string[] {
  const start = Date.parse(from);
  const times = new CronTimes("job", expression, timezone, start);
  const found: string[] = [];
  for (let at: number | undefined = start; found.length < count;) {
    at = times.after(at);
    if (at === undefined) break;
    found.push(new Date(at).toISOString().slice(0, 16));
  }
  return found;
}

describe("the times of a cron expression", () => {
  it.each([
    ["Europe/Berlin", "30 2 * * *", "2027-03-27T12:00Z", ["2027-03-28T01:00", "2027-03-29T00:30"]],
    ["America/New_York", "30 2,14 * * *", "2027-03-13T20:00Z", ["2027-03-14T07:00", "2027-03-14T18:30"]],
  ])("in %s, a time that summer time leaves out comes right after the gap", (timezone, expression, from, wanted) => {
    expect(timesOf(expression, timezone, from, 2)).toEqual(wanted);
  });

  it.each([
    ["Europe/Berlin", "30 2 * * *", "2027-10-30T12:00Z", ["2027-10-31T00:30", "2027-11-01T01:30"]],
    ["America/New_York", "30 1 * * *", "2027-11-06T12:00Z", ["2027-11-07T05:30", "2027-11-08T06:30"]],
  ])("in %s, a time that occurs twice in the autumn counts once", (timezone, expression, from, wanted) => {
    expect(timesOf(expression, timezone, from, 2)).toEqual(wanted);
  });

  it("an hourly schedule has every hour, also when the clocks change", () => {
    const wanted = ["2027-10-31T00:00", "2027-10-31T01:00", "2027-10-31T02:00"];
    expect(timesOf("0 * * * *", "Europe/Berlin", "2027-10-30T23:00Z", 3)).toEqual(wanted);
  });

  it("the last time before a moment includes that moment", () => {
    const at = Date.parse("2027-01-01T08:00Z");
    const times = new CronTimes("job", "0 8 * * *", "UTC", 0);
    expect([times.before(at), times.before(at - 1), times.after(at)]).toEqual([at, at - 86_400_000, at + 86_400_000]);
  });

  it.each([
    ["61 * * * *", "UTC", /"61 \* \* \* \*" .* in the field minute \(61\)/],
    ["0 8 * *", "UTC", /five, six, or seven/],
    ["2027-01-01T00:00:00", "UTC", /is no cron expression/],
    [undefined as never, "UTC", /undefined is no cron expression/],
    ["0 0 31 2 *", "UTC", /names no time from now on/],
  ])("%s in %s is refused with its place", (expression, timezone, message) => {
    const make = () => new CronTimes("job", expression, timezone, 0);
    expect(make).toThrowError(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringMatching(message) }),
    );
  });
});

import { expect, it } from "vitest";
import type { Finding } from "../../src/findings/cluster-report.js";
import type { FindingCode } from "../../src/findings/codes.js";
import { firstFindings } from "../../src/findings/excerpts.js";
import { mergeOutages } from "../../src/findings/outages.js";
import { ManagedCluster } from "../support/world.js";

const finding = (code: FindingCode): Finding => ({ code, severity: "warning", what: "", todo: "" });

it("a finding that stands for others keeps their codes", () => {
  const outage = mergeOutages([
    { ...finding("STORE_FAILING"), outage: { service: "the store", name: "postgres" } },
    { ...finding("ALARMS_OVERDUE"), follows: ["the store"] },
  ]);
  expect(outage).toMatchObject([{ code: "STORE_FAILING", includes: ["ALARMS_OVERDUE"] }]);
  const jobs = [...Array.from({ length: 5 }, () => finding("JOB_FAILING")), finding("JOB_MISSED")];
  expect(firstFindings(jobs, "", "").at(-1)).toMatchObject({ code: "JOB_FAILING", includes: ["JOB_MISSED"] });
});

it("GET /metrics/findings has a series for a finding as long as it lasts", async () => {
  await using world = new ManagedCluster();
  const [first, ...others] = await world.form(3);
  const scrape = async () => (await world.ask(first, "/metrics/findings")).text;
  world.manage([first]);
  expect(await scrape()).toMatch(/^rollcall_finding\{system="[^"]+",code="NO_REPORT",severity="notice"\} 1$/m);
  world.manage(others);
  await world.clock.advance(1_000);
  expect(await scrape()).not.toContain("NO_REPORT");
});

import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { JOIN_DEFAULTS, REJECTION_PACE } from "../src/index.js";
import { BreakableDiscovery } from "./support/breakable-discovery.js";
import { connectionRefused } from "./support/fake-joiner.js";
import { SchedulerWorld } from "./support/scheduler-world.js";

const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");

/** The first two columns of the table whose first column has this heading, without backticks. */
function table(heading: string): [string, string][] {
  const [, rows = ""] = new RegExp(`^\\| ${heading} \\|.*\\n\\|[-|]+\\|\\n((?:\\|.*\\n)+)`, "m").exec(readme) ?? [];
  return [...rows.matchAll(/^\| `([^`]+)` \| (.*?) \|/gm)].map(([, first = "", second = ""]) => [first, second]);
}

describe("README of join", () => {
  it("the README lists the pace of each rejection", () => {
    const rows = [...readme.matchAll(/^\| `(permanent|backoff)` \| .* \| (.*) \|$/gm)];
    const paces = rows.flatMap(([, pace, codes = ""]) => (codes.match(/\w+/g) ?? []).map((code) => [code, pace]));
    expect(Object.fromEntries(paces)).toEqual(REJECTION_PACE);
  });

  it("the README lists the default of each limit", () => {
    const { backoff: _backoff, permanentBackoff: _permanent, permanentCodes: _codes, ...numbers } = JOIN_DEFAULTS;
    const rows = table("option").filter(([name]) => name !== "permanentCodes");
    expect(Object.fromEntries(rows.map(([name, value]) => [name, Number(value)]))).toEqual(numbers);
  });

  it("the README shows a real result of explain()", async () => {
    const discovery = new BreakableDiscovery("consul(orders)");
    discovery.set(["10.0.0.7:7337", "10.0.0.8:7337", "10.0.0.9:7337"]);
    const world = new SchedulerWorld({ discovery, random: () => 0.5 });
    world.joiner.behaviour = (endpoint, attempt) => {
      if (endpoint === "10.0.0.7:7337") attempt.answer({ kind: "self" });
      else if (endpoint === "10.0.0.9:7337") attempt.fail(connectionRefused(endpoint));
      else attempt.answer({ kind: "rejected", code: "WRONG_SYSTEM", reason: 'this is "billing"' });
    };
    world.scheduler.start();
    await world.clock.advance(3000);
    discovery.outage(new Error("connect ECONNREFUSED 127.0.0.1:8500"));
    await promisesSettled();
    await world.clock.advance(42_000);
    const [, sample = "{}"] = /```json\n([^`]+)```/.exec(readme) ?? [];
    expect(JSON.parse(sample)).toEqual(world.scheduler.explain());
  });
});

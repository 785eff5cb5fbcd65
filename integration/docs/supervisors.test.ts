import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../harness/cleanup.ts";

const read = (path: string) => readFileSync(join(REPOSITORY, "docs", path), "utf8");
const UNIT = read("systemd/orders.service");
const SYSTEMD = "systemd-analyze";
const hasSystemd = spawnSync(SYSTEMD, ["--version"]).status === 0;

/** What systemd says about a unit. The program and its folder do not exist here. */
function verify(unit: string): string {
  const folder = temporaryFolder("unit", onTestFinished);
  const file = join(folder, "orders.service");
  writeFileSync(file, unit.replace("/usr/bin/node", process.execPath).replace("/usr/bin/curl", process.execPath));
  return spawnSync(SYSTEMD, ["verify", file], { encoding: "utf8" }).stderr;
}

it.skipIf(!hasSystemd)("systemd accepts the unit of the documentation", () => {
  expect(verify(UNIT.replace("KillMode=mixed", "KillMode=mixd"))).toContain("Failed to parse kill mode");
  expect(verify(UNIT)).toBe("");
});

it("the page on systemd and PM2 shows the settings of the files", () => {
  const [ini = "", js = ""] = [...read("deploy/machines.md").matchAll(/```(?:ini|js)\n([\s\S]*?)```/g)].map(
    ([, block = ""]) => block,
  );
  for (const line of ini.trim().split("\n")) expect(UNIT.split("\n")).toContain(line);
  expect(read("pm2/ecosystem.config.cjs").replaceAll(/^ *\/\/.*\n/gm, "")).toBe(js);
});

it("all supervisors give a node the time to stop that its program counts on", () => {
  const needed = /graceMs: ([\d_]+)/.exec(read("deploy/kubernetes.md"))?.[1]?.replace("_", "");
  const { apps } = createRequire(import.meta.url)("../../docs/pm2/ecosystem.config.cjs");
  const pods = ["deployment", "statefulset"].map((name) => parse(read(`kubernetes/${name}.yaml`)).spec.template.spec);
  const seconds = [
    Number(/^TimeoutStopSec=(\d+)$/m.exec(UNIT)?.[1]),
    apps[0].kill_timeout / 1_000,
    ...pods.map(({ terminationGracePeriodSeconds }) => terminationGracePeriodSeconds),
  ];
  for (const each of seconds) expect(each).toBe(Number(needed) / 1_000);
});

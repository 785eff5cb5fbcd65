import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { MembersReport, NodesReport } from "@rollcall/management";
import { type Finding, findAll } from "@rollcall/management/internal";
import type { Page } from "playwright-core";
import { expect } from "vitest";
import { REPOSITORY } from "../../../../../scripts/lib/workspace.ts";
import { isOfBusyMachine } from "../../../../harness/busy-machine.ts";
import { NodeProcess } from "../../../../harness/processes/node-process.ts";

const COMMAND = join(REPOSITORY, "packages/cli/dist/bin.js");
/** Set this variable to a folder to get a picture of each incident. */
const { ROLLCALL_SCREENS: screens } = process.env;

/** Without times, and without the findings that a busy test machine causes. */
export function comparable(sentences: readonly string[]): string[] {
  return sentences
    .filter((what) => !isOfBusyMachine(what))
    .map((what) => what.replace(/(\d+ \w+, )?\d\d:\d\d:\d\d/, "TIME"));
}

const problemsIn = (findings: readonly Finding[]) =>
  findings.filter(({ severity }) => severity !== "notice").map(({ what }) => what);

/** Looks at one node, through its page and the commands. */
export class Operator {
  readonly page: Page;
  readonly #prefix: readonly [string, ...string[]];

  /** @param prefix the command that runs a program on the machine of the node */
  constructor(page: Page, prefix: readonly [string, ...string[]]) {
    this.page = page;
    this.#prefix = prefix;
  }

  /** Waits until the page and both commands report exactly these problems, with this number of members up. */
  async sees(problems: readonly string[], up: number, picture?: string): Promise<void> {
    const wanted = comparable(problems);
    await expect.poll(() => this.#look(), { interval: 200 }).toEqual({ problems: wanted, up });
    const shown = this.page.locator("#verdict :is(.critical, .warning) .what");
    await expect.poll(async () => comparable(await shown.allTextContents())).toEqual(wanted);
    await expect.poll(() => this.page.locator("#members .good").count()).toBe(up);
    const [members, explain] = await Promise.all([
      this.#run<{ problems: string[] }>("members"),
      this.#run<{ findings: Finding[] }>("explain"),
    ]);
    const said = [
      { code: members.code, problems: members.report.problems },
      { code: explain.code, problems: problemsIn(explain.report.findings) },
    ];
    for (const { code, problems } of said)
      expect([comparable(problems), code]).toEqual([wanted, problems.length > 0 ? 1 : 0]);
    if (picture === undefined || screens === undefined) return;
    mkdirSync(screens, { recursive: true });
    await this.page.screenshot({ path: join(screens, `${picture}.png`), fullPage: true });
  }

  /** All problems that the node reports at any moment of an incident. */
  async hearsDuring(incident: () => Promise<void>): Promise<string[]> {
    const heard = new Set<string>();
    let isOver = false;
    const listen = async () => {
      for (; !isOver; await pause(100)) for (const what of (await this.#look()).problems) heard.add(what);
    };
    const played = incident().finally(() => {
      isOver = true;
    });
    await Promise.all([played, listen()]);
    return [...heard];
  }

  /** Only the browser is in the network of the node. */
  async #look(): Promise<{ problems: string[]; up: number }> {
    const [cluster, { nodes, leftOut }] = await this.page.evaluate<[MembersReport, NodesReport]>(
      'Promise.all(["members", "nodes"].map(async (route) => (await fetch(route)).json()))',
    );
    const up = cluster.members.filter(({ status, reachability }) => status === "up" && reachability === "reachable");
    return { problems: comparable(problemsIn(findAll({ cluster, reports: nodes, leftOut }))), up: up.length };
  }

  async #run<Report>(command: string): Promise<{ code: number | null; report: Report }> {
    const child = new NodeProcess(COMMAND, { prefix: this.#prefix, args: [command, "--json"] });
    const { code } = await child.exited;
    return { code, report: JSON.parse(child.lines.join("\n")) as Report };
  }
}

import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { seededRandom } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { Program } from "../../system/cluster/support/program.ts";
import { addressOf, findFaultyNetworks, Site } from "../../system/failure/support/site.ts";
import type { Account } from "./programs/publisher.ts";

const PROGRAM = fileURLToPath(new URL("programs/publisher.ts", import.meta.url));
const MACHINES = [1, 2, 3, 4];
const SECONDS = 60;

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

/** A running program, and its last report. */
class Publisher {
  readonly program: Program;
  account: Account | undefined;

  constructor(site: Site, machine: number) {
    const contacts = MACHINES.map((each) => `${addressOf(each)}:7337`);
    const setup = JSON.stringify({ host: addressOf(machine), contacts, formationOf: 3 });
    this.program = Program.start(PROGRAM, { args: [setup], through: site.prefixOf(machine) });
    void this.#read().catch(() => {});
  }

  async #read(): Promise<void> {
    for (;;) this.account = JSON.parse(await this.program.line()) as Account;
  }
}

describe.skipIf(namespaces === undefined)("topics between processes that fail", () => {
  it("published = received + told as gaps, through crashes, restarts and partitions for one minute", {
    timeout: 600_000,
  }, async () => {
    const seed = Math.floor(Math.random() * 1e9);
    const random = seededRandom(seed);
    const site = await Site.create(MACHINES.length, onTestFinished);
    const running = new Map(MACHINES.map((machine) => [machine, new Publisher(site, machine)]));
    const accounts = () => [...running.values()].flatMap(({ account }) => account ?? []);
    /** Whether each node knows of all messages that the others have published by now, or had when they were read. */
    const isBalanced = () => {
      const all = accounts();
      return all.length === running.size && all.every(({ known }) => all.every(({ id }) => known[id] !== undefined));
    };
    await expect.poll(isBalanced).toBe(true);
    const killed: string[] = [];
    for (const end = performance.now() + SECONDS * 1_000; performance.now() < end; ) {
      const machine = MACHINES[Math.floor(random() * MACHINES.length)] as number;
      const { account, program } = running.get(machine) as Publisher;
      const chance = random();
      if (chance < 0.6) {
        const signal = chance < 0.3 ? "SIGKILL" : "SIGTERM";
        if (signal === "SIGKILL" && account !== undefined) killed.push(account.id);
        program.kill(signal);
      } else {
        const others = MACHINES.filter((each) => each !== machine);
        await site.cut([machine], others);
        await pause(random() * 4_000);
        await site.heal();
        if (chance < 0.8) program.kill("SIGTERM");
      }
      // A node that the others have downed ends by itself.
      const ended = await Promise.race([program.exited, pause(3_000)]);
      if (ended !== undefined) running.set(machine, new Publisher(site, machine));
      await expect.poll(isBalanced, { message: `seed ${seed}` }).toBe(true);
    }
    for (const { program } of running.values()) program.kill("SIGUSR2");
    const isComplete = () => {
      const all = accounts();
      return all.every(({ known }) => all.every(({ id, published }) => known[id] === published));
    };
    await expect.poll(isComplete, { message: `seed ${seed}` }).toBe(true);
    expect(accounts().flatMap(({ wrong }) => wrong)).toEqual([]);
    for (const { crashed, known } of accounts()) {
      for (const id of killed) if (known[id] !== undefined) expect(crashed, `seed ${seed}`).toContain(id);
    }
  });
});

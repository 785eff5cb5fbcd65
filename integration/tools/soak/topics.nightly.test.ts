import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { seededRandom } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { addressOf, contactsOf, findFaultyNetworks, Site } from "../../harness/network/site.ts";
import { NodeProcess } from "../../harness/processes/node-process.ts";
import type { Account } from "./programs/publisher.ts";

const PROGRAM = fileURLToPath(new URL("programs/publisher.ts", import.meta.url));
const MACHINES = [1, 2, 3, 4];
const SECONDS = 60;

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

function startPublisher(site: Site, machine: number): NodeProcess<Account> {
  const setup = { host: addressOf(machine), contacts: contactsOf(MACHINES.length), formationOf: 3 };
  return new NodeProcess(PROGRAM, { ...site.machine(machine).processOptions, setup });
}

describe.skipIf(namespaces === undefined)("topics between processes that fail", () => {
  it("published = received + told as gaps, through crashes, restarts and partitions for one minute", {
    timeout: 600_000,
  }, async () => {
    const seed = Math.floor(Math.random() * 1e9);
    const random = seededRandom(seed);
    const site = await Site.create(MACHINES.length, onTestFinished);
    const running = new Map(MACHINES.map((machine) => [machine, startPublisher(site, machine)]));
    const accounts = () => [...running.values()].flatMap((program) => program.events("account").slice(-1));
    /** Whether each node knows of all messages that the others have published by now, or had when they were read. */
    const isBalanced = () => {
      const all = accounts();
      return all.length === running.size && all.every(({ known }) => all.every(({ id }) => known[id] !== undefined));
    };
    await expect.poll(isBalanced).toBe(true);
    const killed: string[] = [];
    for (const end = performance.now() + SECONDS * 1_000; performance.now() < end;) {
      const machine = MACHINES[Math.floor(random() * MACHINES.length)] as number;
      const program = running.get(machine) as NodeProcess<Account>;
      const account = program.events("account").at(-1);
      const chance = random();
      if (chance < 0.6) {
        const signal = chance < 0.3 ? "SIGKILL" : "SIGTERM";
        if (signal === "SIGKILL" && account !== undefined) killed.push(account.id);
        program.signal(signal);
      } else {
        const others = MACHINES.filter((each) => each !== machine);
        await site.cut([machine], others);
        await pause(random() * 4_000);
        await site.heal();
        if (chance < 0.8) program.signal("SIGTERM");
      }
      // A node that the others have downed ends by itself.
      const ended = await Promise.race([program.exited, pause(3_000)]);
      if (ended !== undefined) running.set(machine, startPublisher(site, machine));
      await expect.poll(isBalanced, { message: `seed ${seed}` }).toBe(true);
    }
    for (const program of running.values()) program.signal("SIGUSR2");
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

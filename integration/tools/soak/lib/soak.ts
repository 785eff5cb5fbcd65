import { setTimeout as pause } from "node:timers/promises";
import { seededRandom } from "@rollcall/testkit";
import type { Cleanup } from "../../../harness/cleanup.ts";
import { Site } from "../../../harness/network/site.ts";
import { now } from "../../../harness/processes/protocol.ts";
import { Fleet } from "./fleet.ts";

const MACHINES = 8;
const AT_FIRST = 5;

export interface SoakOptions {
  readonly seconds: number;
  readonly seed: number;
  readonly log: (line: string) => void;
}

export interface SoakResult {
  readonly calls: number;
  /** Calls that failed during a fault. No other call may fail. */
  readonly failed: number;
  readonly events: number;
}

/** One event. Planned moves and short stalls may lose neither calls nor state; faults may. */
type Event = (fleet: Fleet, site: Site, pick: <T>(values: readonly T[]) => T) => Promise<void>;

const PLANNED: Readonly<Record<string, Event>> = {
  "rolling restart": async (fleet) => {
    for (const machine of [...fleet.running.keys()]) {
      await fleet.stop(machine);
      await fleet.start(machine);
    }
  },
  "three more nodes at once, then three fewer": async (fleet) => {
    const free = Array.from({ length: MACHINES }, (_, index) => index + 1).filter((one) => !fleet.running.has(one));
    await fleet.start(...free.slice(0, 3));
    await fleet.stop(...[...fleet.running.keys()].slice(0, 3));
  },
  "a process paused for one second": async (fleet, _, pick) => {
    const machine = pick([...fleet.running.keys()]);
    fleet.signal(machine, "SIGSTOP");
    await pause(1_000);
    fleet.signal(machine, "SIGCONT");
  },
};

/** The codes of calls that may fail when their node, or that of the singleton, is partitioned, killed or downed. */
const EXPECTED: ReadonlySet<string> = new Set(["NODE_DOWN", "TIMED_OUT", "SHUT_DOWN"]);

const FAULTS: Readonly<Record<string, Event>> = {
  "a killed process": async (fleet, _, pick) => {
    const machine = pick([...fleet.running.keys()]);
    await fleet.kill(machine);
    await fleet.start(machine);
  },
  "a partitioned machine": async (fleet, site, pick) => {
    const machine = pick([...fleet.running.keys()]);
    const service = fleet.running.get(machine);
    const others = Array.from({ length: MACHINES }, (_, index) => index + 1).filter((one) => one !== machine);
    await site.cut([machine], others);
    // The majority downs the node, which then shuts itself down.
    await service?.exited;
    await site.heal();
    await fleet.start(machine);
  },
};

/**
 * Runs a service under load through planned moves and faults, in separate processes and network namespaces.
 *
 * @throws Error if a call failed or state was lost without a fault, if a number was issued twice, or if the service
 * does not recover
 */
export async function soak({ seconds, seed, log }: SoakOptions): Promise<SoakResult> {
  const ends: Parameters<Cleanup>[0][] = [];
  const random = seededRandom(seed);
  const pick = <T>(values: readonly T[]): T => values[Math.floor(random() * values.length)] as T;
  const endAt = now() + seconds * 1_000;
  let events = 0;
  const site = await Site.create(MACHINES, (end) => ends.push(end));
  const fleet = new Fleet(site, AT_FIRST);
  const checkViolations = () => {
    if (fleet.ledger.violations.length > 0) throw new Error(fleet.ledger.violations.slice(0, 5).join("; "));
  };
  try {
    await fleet.start(...Array.from({ length: AT_FIRST }, (_, index) => index + 1));
    await fleet.answered(now());
    while (now() < endAt) {
      // Every third event is a fault.
      const isPlanned = events++ % 3 !== 2;
      const [name, event] = pick(Object.entries(isPlanned ? PLANNED : FAULTS));
      const [failed, series, startedAt] = [fleet.ledger.failed.length, fleet.ledger.newSeries.length, now()];
      await event(fleet, site, pick);
      await fleet.answered(now());
      const lost = fleet.ledger.failed.slice(failed);
      log(`${name}: ${((now() - startedAt) / 1_000).toFixed(1)} s, ${lost.length} calls failed`);
      const example = lost[0] === undefined ? "" : ` The first: ${lost[0].code}: ${lost[0].message}`;
      if (isPlanned && lost.length > 0) throw new Error(`${lost.length} calls failed during ${name}.${example}`);
      if (isPlanned && fleet.ledger.newSeries.length > series) throw new Error(`State was lost during ${name}.`);
      const unexpected = lost.find(({ code }) => !EXPECTED.has(code));
      if (unexpected !== undefined) throw new Error(`A call failed with ${unexpected.code}: ${unexpected.message}`);
      checkViolations();
    }
    await fleet.stop(...fleet.running.keys());
    const { calls, failed, missing } = fleet.ledger;
    // A killed process loses the numbers that it has not reported yet.
    if (fleet.killed === 0 && missing > failed.length)
      throw new Error(`${missing} numbers reached no caller, but only ${failed.length} calls failed.`);
    return { calls, failed: failed.length, events };
  } catch (error) {
    // A timeout must not hide them.
    checkViolations();
    throw error;
  } finally {
    for (const machine of fleet.running.keys()) fleet.signal(machine, "SIGKILL");
    for (const end of ends.reverse()) await end();
  }
}

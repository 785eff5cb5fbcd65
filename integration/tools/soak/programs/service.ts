/**
 * One node of the service: `service.ts SETUP`, with {@link ServiceSetup} as JSON. Hosts a singleton that issues
 * numbers, calls it continuously, and prints the results as lines of JSON. Leaves on SIGTERM.
 */

import { setTimeout as pause } from "node:timers/promises";
import { DistributedActor, type SingletonHooks } from "@rollcall/cluster/actors";
import { emit } from "../../../harness/processes/parent.ts";
import { now } from "../../../harness/processes/protocol.ts";
import type { Given, ServiceLine } from "../lib/protocol.ts";
import { startSystem } from "../lib/start-system.ts";

/** How many calls a node makes concurrently, and the pause between two consecutive ones, in milliseconds. */
const ROWS = 4;
const PAUSE_MS = 5;
const REPORT_EVERY_MS = 100;

interface State {
  readonly series: string;
  readonly last: number;
}

/** Issues consecutive numbers as long as its state is handed over, and starts a new series after a crash. */
class Numbers extends DistributedActor.with("next") implements SingletonHooks<State> {
  #series = "";
  #last = 0;

  async next(): Promise<Given> {
    await pause(Math.random() * 2);
    return [this.#series, ++this.#last];
  }

  onActivate(state?: State): void {
    this.#series = state?.series ?? this.context.id.node.id;
    this.#last = state?.last ?? 0;
    say({ kind: "activated", at: now(), series: this.#series, last: this.#last, isNew: state === undefined });
  }

  onPassivate(): State {
    return { series: this.#series, last: this.#last };
  }
}

const say = emit<ServiceLine>;

const system = await startSystem();
let isLeaving = false;
process.once("SIGTERM", () => {
  isLeaving = true;
  void system.shutdown();
});

const numbers = system.singleton.host("numbers", Numbers);
let given: Given[] = [];
let failed: { at: number; code: string; message: string }[] = [];
let underWay = 0;

async function callAllTheTime(): Promise<void> {
  while (!isLeaving) {
    underWay++;
    try {
      const number = await numbers.next();
      given.push(number);
    } catch (error) {
      const { code, message } = error as { code: string; message: string };
      // Calls may fail while the node itself is leaving.
      if (!isLeaving) failed.push({ at: now(), code, message });
    }
    underWay--;
    await pause(PAUSE_MS);
  }
}

function report(): void {
  say({ kind: "calls", at: now(), given, failed, underWay });
  given = [];
  failed = [];
}

await system.cluster.joined();
say({ kind: "up", at: now() });
const reporting = setInterval(report, REPORT_EVERY_MS);
const rows = Array.from({ length: ROWS }, callAllTheTime);
const { reason } = await system.terminated;
isLeaving = true;
await Promise.all(rows);
clearInterval(reporting);
report();
say({ kind: "terminated", at: now(), reason });

/**
 * One node that publishes numbered messages and subscribes to those of all: `publisher.ts SETUP`, with
 * {@link ServiceSetup} as JSON. Prints its {@link Account} all the time. Stops publishing on SIGUSR2, and leaves on SIGTERM.
 */

import { topic } from "@rollcall/topics";
import { emit } from "../../../harness/processes/parent.ts";
import { startSystem } from "../lib/start-system.ts";

/** What a node has published, and what it knows of the messages of others. */
export interface Account {
  readonly kind: "account";
  readonly id: string;
  readonly published: number;
  /** By publisher: the number of messages that were received or told as gaps. */
  readonly known: Readonly<Record<string, number>>;
  /** The publishers that were reported to have crashed. */
  readonly crashed: readonly string[];
  /** Messages that were missing in silence, repeated or out of order. */
  readonly wrong: readonly string[];
  readonly missed: number;
}

const PUBLISH_EVERY_MS = 5;
const REPORT_EVERY_MS = 100;
const FILLING = "-".repeat(1_000);

const system = await startSystem((settings) => {
  settings.association.bufferedBytes = 16_384; // so that a partition makes nodes drop messages
});
const numbers = topic<string>(system, "numbers");
const subscription = numbers.subscribe();
const known: Record<string, number> = {};
const crashed: string[] = [];
const wrong: string[] = [];
let published = 0;
let missed = 0;

const publishing = setInterval(() => {
  void numbers.publish(`${published++} ${FILLING}`).catch((error) => wrong.push(String(error)));
}, PUBLISH_EVERY_MS);
const reporting = setInterval(() => {
  emit<Account>({ kind: "account", id: system.cluster.self.id, published, known, crashed, wrong, missed });
}, REPORT_EVERY_MS);
process.once("SIGUSR2", () => clearInterval(publishing));
process.once("SIGTERM", () => void system.shutdown());

for await (const { from = "", ...event } of subscription) {
  if (event.kind === "gap") {
    missed += event.missed;
    if (event.missed === 0) crashed.push(from);
    if (known[from] !== undefined) known[from] += event.missed;
    continue;
  }
  const number = Number.parseInt(event.value, 10);
  if (known[from] !== undefined && known[from] !== number) wrong.push(`${number} of ${from}, not ${known[from]}`);
  known[from] = number + 1;
}
clearInterval(publishing);
clearInterval(reporting);

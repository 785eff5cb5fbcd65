/**
 * One node that publishes numbered messages and subscribes to those of all: `publisher.ts SETUP`, with
 * {@link ServiceSetup} as JSON. Prints its {@link Account} all the time. Stops publishing on SIGUSR2, and leaves on SIGTERM.
 */
import { ClusterSystem, keepMajority } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { topic } from "@rollcall/topics";
import type { ServiceSetup } from "../lib/protocol.ts";

/** What a node has published, and what it knows of the messages of others. */
export interface Account {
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

const setup = JSON.parse(process.argv[2] ?? "") as ServiceSetup;
const system = await ClusterSystem.start("soak", (settings) => {
  settings.node.host = setup.host;
  settings.insecure = true; // in a network of the test's own
  settings.discovery = inMemoryDiscovery(setup.contacts);
  settings.announce = false;
  settings.downing = keepMajority();
  settings.formation.minimumMembers = setup.formationOf;
  settings.onDown.delayMs = 0;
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
  const account: Account = { id: system.cluster.self.id, published, known, crashed, wrong, missed };
  process.stdout.write(`${JSON.stringify(account)}\n`);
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

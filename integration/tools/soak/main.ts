/**
 * `npm run soak -- --minutes 10`: runs a service under load through planned moves and faults, in network namespaces.
 */

import { parseArgs } from "node:util";
import { findFaultyNetworks } from "../../harness/network/site.ts";
import { soak } from "./lib/soak.ts";

const USAGE = `npm run soak -- [--minutes 10] [--seed N]

Runs a service of five to eight processes, each in its own network namespace (needs Linux, root, ip and nft). All
of them call a singleton while nodes are restarted, added, removed, paused, killed and partitioned. Fails if a call or
state is lost without a fault, or if the service does not recover.`;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "10" },
    seed: { type: "string", default: String(Math.floor(Math.random() * 1e9)) },
    help: { type: "boolean", short: "h", default: false },
  },
});
const [minutes, seed] = [Number(values.minutes), Number(values.seed)];
if (values.help) console.log(USAGE);
else if (!(minutes > 0) || !Number.isSafeInteger(seed)) {
  console.error(`--minutes has to be a number above 0, and --seed a whole number.\n\n${USAGE}`);
  process.exitCode = 2;
} else {
  try {
    await findFaultyNetworks();
    console.log(`seed ${seed}, ${minutes} minutes`);
    const { calls, events, failed } = await soak({ seconds: minutes * 60, seed, log: console.log });
    console.log(`${calls} calls, ${events} events; ${failed} calls failed during faults.`);
  } catch (error) {
    console.error((error as Error).message);
    process.exitCode = 1;
  }
}

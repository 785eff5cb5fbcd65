/** Measures an HTTP service with 30 types as it starts, serves, deploys and stops, beside Effect's cluster and plain `pg`. */
import { idleChecks, spares } from "./application/parts/housekeeping.ts";
import { leave } from "./application/parts/leave.ts";
import { life } from "./application/parts/life.ts";
import { rest } from "./application/parts/rest.ts";
import { service } from "./application/parts/service.ts";
import { together } from "./application/parts/together.ts";
import { DATABASES, SIDES } from "./application/shop.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number, numbers, oneOf, someOf } from "./lib/options.ts";
import { useScratchFolder } from "./lib/scratch.ts";
import { installPeers } from "./peers/candidates.ts";

const PARTS = ["service", "checks", "spares", "together", "life", "leave", "rest"] as const;
const OPTIONS = {
  only: someOf("parts to run (default: all; with --quota: service,leave)", PARTS),
  sides: someOf("of service; effect is installed when it is needed, and is not part of --quick", SIDES),
  database: oneOf("the other sides and rest need postgres, which is the default", DATABASES),
  rounds: number("of service and together, and joins in spares", { usual: 3, quick: 1 }),
  nodes: {
    ...numbers("", { usual: [] }),
    about: "sizes of the cluster (default: 3 for service and leave; 10,20 for together; 1,3,6 for rest)",
  },
  quota: number("cores for each node, such as 0.25; not in rest", {
    usual: 0,
    least: 0.05,
    hasFractions: true,
    canSkip: true,
  }),
  grace: number("seconds of graceMs, of which the drain takes 3", { usual: 10, least: 5 }),
  rate: number("requests a second to all nodes together", { usual: 600, quick: 100 }),
  keys: number("of all types together", { usual: 150_000, quick: 3_000 }),
  cold: number("seconds of the first load in service", { usual: 20, quick: 2 }),
  age: number("seconds whose requests are then sent at once, without the quota", { usual: 0, canSkip: true }),
  warming: number("seconds of the next phase; at most 5 if stateless", { usual: 30, quick: 0, canSkip: true }),
  steady: number("seconds in which processor time is compared", { usual: 20, quick: 2, canSkip: true }),
  after: number("seconds of load after a deploy", { usual: 10, quick: 1, least: 0 }),
  idle: number("seconds without requests in together", { usual: 5, quick: 1 }),
  seconds: number("of load in life, and up to 60 for each size in rest", { usual: 120, quick: 5 }),
  checks: number("of idle entities, each 10 s", { usual: 12, quick: 1 }),
  live: number("running keys of all nodes in spares", { usual: 100_000, quick: 3_000 }),
  running: numbers("keys of each node in leave", { usual: [0, 3_000, 9_000], quick: [300], least: 0 }),
  quick: flag("one round with short phases, a low rate and few keys"),
};

await benchmark(OPTIONS, async ({ database = "postgres", nodes, only: named, sides, ...others }) => {
  const only: readonly string[] = named ?? (others.quota > 0 ? ["service", "leave"] : PARTS);
  useScratchFolder();
  const wanted = sides ?? SIDES.filter((side) => side !== "effect" || !others.quick);
  const possible = wanted.filter((side) => side === "rollcall" || database === "postgres");
  const options = { ...others, database, sides: possible };
  const sizes = (...usual: number[]) => (nodes.length > 0 ? nodes : usual);
  if (database !== "postgres") console.log("The sides without Rollcall and the part rest run only on postgres.");
  if (only.includes("service") && possible.includes("effect")) installPeers();
  if (only.includes("service")) for (const size of sizes(3)) await service(size, options);
  if (only.includes("checks")) await idleChecks(options);
  if (only.includes("spares")) await spares(options);
  if (only.includes("together")) for (const size of sizes(10, 20)) await together(size, options);
  if (only.includes("life")) await life(options);
  if (only.includes("leave")) for (const size of sizes(3)) await leave(size, options);
  if (only.includes("rest") && database === "postgres") await rest(sizes(1, 3, 6), Math.min(options.seconds, 60));
});

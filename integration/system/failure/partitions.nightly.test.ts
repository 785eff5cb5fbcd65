import { describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import type { Side } from "../../harness/network/site.ts";
import { findFaultyNetworks, Site } from "../../harness/network/site.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { until } from "../../harness/until.ts";
import { allSeeAll, seesAll, startMembers } from "./support/cluster.ts";
import type { Member } from "./support/member.ts";
import type { Setup, StrategyName } from "./support/setup.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

/** A suspicion of at most two seconds, and strategies that wait that long. */
const failureDetector = { suspicionMaxMs: 2_000 };
const TIMES = { stableMs: 1_500, marginMs: 2_500 };
const quorum = (size: number) => ({ ...TIMES, size: (size >> 1) + 1 });

/** A partition, and the clusters that each strategy may leave: the lines of the table in the guide. */
interface RegistryFixture {
  readonly name: string;
  readonly size: number;
  readonly breaks: (site: Site) => Promise<void>;
  /** For each strategy, the possible results, as sides. */
  readonly ends: Readonly<Partial<Record<StrategyName, readonly (readonly Side[])[]>>>;
}

const SCENES: readonly RegistryFixture[] = [
  {
    name: "1 / 2 3",
    size: 3,
    breaks: (site) => site.cut([1], [2, 3]),
    ends: {
      timeoutDowning: [[[1], [2, 3]]],
      keepMajority: [[[2, 3]]],
      staticQuorum: [[[2, 3]]],
      keepOldest: [[[2, 3]]],
      downAll: [[]],
    },
  },
  {
    name: "1 2 / 3 4 5",
    size: 5,
    breaks: (site) => site.cut([1, 2], [3, 4, 5]),
    ends: {
      timeoutDowning: [
        [
          [1, 2],
          [3, 4, 5],
        ],
      ],
      keepMajority: [[[3, 4, 5]]],
      staticQuorum: [[[3, 4, 5]]],
      keepOldest: [[[1, 2]]],
      downAll: [[]],
    },
  },
  {
    name: "1 2 3: 1 receives nothing",
    size: 3,
    breaks: (site) => site.deafen(1, [2, 3]),
    ends: {
      // A link that carries one direction transports no answers. If 1 acts first, it informs the others.
      timeoutDowning: [[[1], [2, 3]], [[1]]],
      keepMajority: [[[2, 3]]],
      staticQuorum: [[[2, 3]]],
      keepOldest: [[[2, 3]]],
      downAll: [[]],
    },
  },
];

const CASES = SCENES.flatMap((fixture) =>
  (Object.keys(fixture.ends) as StrategyName[]).map((strategy) => ({
    ...fixture,
    strategy,
    ends: fixture.ends[strategy] ?? [],
  })),
);

describe.skipIf(namespaces === undefined).concurrent("a partitioned network", () => {
  const name = "leaves the members that are documented for $strategy, and one cluster after it has healed: $name";
  it.for(CASES)(name, { timeout: 300_000 }, async ({ size, breaks, strategy, ends }, { onTestFinished }) => {
    const site = await Site.create(size, onTestFinished);
    const downing: NonNullable<Setup["downing"]> = [strategy, optionsOf(strategy, size)];
    const members = await startMembers(site, { downing, failureDetector, onDownDelayMs: 200 });

    await breaks(site);
    await anyOf(ends.map((sides) => endsAs(members, sides))).catch((error: unknown) => {
      // A split brain must not pass for a timeout.
      const most = Math.max(...ends.map(({ length }) => length));
      expect(clustersOf(members).length, members.join("\n")).toBeLessThanOrEqual(most);
      throw error;
    });

    await site.heal();
    await becomeOne(members);
  });
});

function optionsOf(strategy: StrategyName, size: number): object {
  if (strategy === "timeoutDowning") return {};
  return strategy === "staticQuorum" ? quorum(size) : strategy === "downAll" ? { stableMs: TIMES.stableMs } : TIMES;
}

/** Resolves when exactly these sides are left, each as a complete cluster, and all other members have shut down. */
async function endsAs(members: readonly Member[], sides: readonly Side[]): Promise<void> {
  const left = sides.map((side) => side.map((number) => members[number - 1] as Member));
  const ended = members.filter((member) => !left.flat().includes(member));
  await Promise.all([
    ...left.map((side) => allSeeAll(side)),
    ...ended.map(async (member) => {
      expect(await member.firstEvent("terminated")).toEqual({ kind: "terminated", reason: "downed" });
    }),
  ]);
}

/** The parts of the cluster that have removed the other members and go on, each as its addresses. */
function clustersOf(members: readonly Member[]): string[] {
  const running = members.filter((member) => member.events("terminated").length === 0);
  const sides = running.map((member) => {
    const seen = member.views.at(-1)?.members ?? [];
    return running.filter(({ id }) => seen.some((other) => other.id === id));
  });
  const goesOn = (side: readonly Member[]) =>
    side.length > 0 && side.length < members.length && side.every((member) => seesAll(member, side));
  return [...new Set(sides.filter(goesOn).map((side) => side.map(({ address }) => address).join()))];
}

/** Resolves with the first outcome that happens. If none does, rejects with the reason of the first. */
async function anyOf(outcomes: readonly Promise<void>[]): Promise<void> {
  await Promise.any(outcomes).catch((error: AggregateError) => Promise.reject(error.errors[0]));
}

/** Restarts downed members, as a supervisor would, until all form one cluster. */
async function becomeOne(members: readonly Member[]): Promise<void> {
  const current = [...members];
  let over = false;
  const tend = async (index: number): Promise<void> => {
    for (;;) {
      const member = current[index] as Member;
      await member.exited;
      if (over) return;
      current[index] = await member.startAgain();
    }
  };
  const lost = () => current.filter((member) => !seesAll(member, current));
  const whole = until(
    () => lost().length === 0,
    () => `the members form one cluster:\n${lost().join("\n")}`,
    2 * IN_TIME_MS,
  );
  try {
    // A member that cannot be restarted ends the test.
    await Promise.race([whole, Promise.all([...current.keys()].map(tend))]);
  } finally {
    over = true;
  }
}

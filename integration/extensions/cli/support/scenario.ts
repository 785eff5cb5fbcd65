import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import { type DemoEvent, DemoRun } from "./demo-run.ts";

/** The events documented in the README. */
const DOCUMENTED = new Set(
  [
    ...readFileSync(join(REPOSITORY, "packages/cli/README.md"), "utf8").matchAll(
      /^\| (`[a-z-]+`(?:, `[a-z-]+`)*) \|/gm,
    ),
  ].flatMap(([, names = ""]) => names.replaceAll("`", "").split(", ")),
);

/** The first event of each kind, in the expected order. */
const SCENARIO: readonly [what: string, is: (event: DemoEvent) => boolean][] = [
  ["three nodes listen", ({ event, node }) => event === "listening" && node !== "D"],
  ["a node discovers another one", ({ event }) => event === "found"],
  [
    "a node sees another node joining",
    (event) => isMember(event, "joining") && event.address !== addressOf(event.node),
  ],
  ["there is a leader", ({ event, address }) => event === "leader" && address !== undefined],
  ["a node is up", (event) => isMember(event, "up")],
  ["a fourth node listens", ({ event, node }) => event === "listening" && node === "D"],
  ["the fourth node is up", (event) => isMember(event, "up") && event.node === "D"],
  ["a node is leaving", (event) => isMember(event, "leaving")],
  ["the leaving node is down", (event) => isMember(event, "down")],
  ["the leaving node is removed", (event) => isMember(event, "removed")],
  ["a node is killed", ({ event }) => event === "killed"],
  ["the killed node is unreachable", (event) => event.event === "reachability" && isVictim(event)],
  ["the killed node is down", (event) => isMember(event, "down") && isVictim(event)],
  ["the killed node is removed", (event) => isMember(event, "removed") && isVictim(event)],
  ["a replacement listens", ({ event, node }) => event === "listening" && node === "E"],
  ["the replacement is up", (event) => isMember(event, "up") && event.node === "E"],
  ["a node explains itself", ({ event }) => event === "explanation"],
  ["the end", ({ event }) => event === "summary"],
];

let addresses = new Map<unknown, unknown>();
let victim: DemoEvent | undefined;
const addressOf = (node: unknown) => addresses.get(node);
const isVictim = ({ address }: DemoEvent) => address !== undefined && address === addressOf(victim?.node);
const isMember = ({ event, to }: DemoEvent, status: string) => event === "member" && to === status;

/** Runs the demonstration. Expects all events in order, exit code 0, and no remaining process or file. */
export async function expectWholeScenario(
  discovery: string,
  env: Readonly<Record<string, string>> = {},
): Promise<void> {
  await using demo = new DemoRun(["--json", "--discovery", discovery], { env });
  expect(await demo.exited, demo.stdout + demo.stderr).toEqual({ code: 0, signal: null });
  expect(demo.stderr).toBe("");

  const { events } = demo;
  addresses = new Map(events.filter(({ event }) => event === "listening").map((each) => [each.node, each.address]));
  victim = events.find(({ event }) => event === "killed");
  const positions = SCENARIO.map(([, is]) => events.findIndex(is));
  const found = SCENARIO.map(([what], index) => ({ what, position: positions[index] as number }));
  expect(found.filter(({ position }) => position < 0)).toEqual([]);
  expect(found.toSorted((a, b) => a.position - b.position)).toEqual(found);

  expect(events.at(-1)).toMatchObject({ event: "summary", ok: true, stepsDone: 8, steps: 8 });
  expect(events.filter(({ event }) => !DOCUMENTED.has(event))).toEqual([]);
  expect(demo.nodePids).toHaveLength(5);
  expect(demo.survivors).toEqual([]);
  expect(readdirSync(demo.folder)).toEqual([]);
  const goals = events.flatMap(({ event, goal }) => (event === "goal" ? [goal] : []));
  expect(goals).toContainEqual(expect.stringMatching(/^all other nodes see . unreachable, [\d,]+ ms after the kill$/));
  expect(goals).toContainEqual(expect.stringMatching(/down after [\d,]+ ms, and removed after [\d,]+ ms$/));
  expect(goals).toContainEqual(
    expect.stringMatching(/^all other nodes were notified that its greeter terminated, after /),
  );
  expect(goals).toContainEqual(expect.stringMatching(/^the singleton has moved to . and continues at \d+$/));
  expect(goals.filter((goal) => goal === "every node has called an actor on each other node")).toHaveLength(3);
  // The killed node did not withdraw what it had announced: it stays listed while it is removed, and until it is replaced.
  const untilReplaced = events.slice(
    0,
    events.findIndex(({ event, node }) => event === "listening" && node === "E"),
  );
  const lost = untilReplaced.flatMap(({ event, addresses: gone }) => (event === "lost" ? gone : []));
  expect(lost).not.toContain(addressOf(victim?.node));
}

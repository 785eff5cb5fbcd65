import { setTimeout as sleep } from "node:timers/promises";
import { Processes } from "../lib/processes.ts";
import { mean } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";
import type { Usage } from "./candidate.ts";
import { prepareNodes } from "./nodes.ts";
import { sentOnWire, type Wire } from "./wire.ts";

const NODES = 10;
/** The average interval between a node's pings, in milliseconds. Rounds take 900, and one of two nodes pings. */
const PING_MS = 1_800;

/** Measures a cluster of ten at rest: bytes, processor time and memory of each node. */
export async function measureRest(seconds: number): Promise<void> {
  await using processes = new Processes();
  const floor = await prepareNodes(processes, "floor", NODES);
  await floor.start(0, NODES);
  const talking = await prepareNodes(processes, "floor", NODES, { pingMs: PING_MS });
  await talking.start(0, NODES);
  const nodes = await prepareNodes(processes, "rollcall", NODES);
  await nodes.start(0, NODES);
  await sleep(10_000);
  const wireBefore = sentOnWire(nodes.ports);
  const before = await nodes.usage();
  const floorBefore = await floor.usage();
  const talkingBefore = await talking.usage();
  await sleep(seconds * 1_000);
  const wireAfter = sentOnWire(nodes.ports);
  const after = await nodes.usage();
  const floorAfter = await floor.usage();
  const talkingAfter = await talking.usage();

  const rate = (from: readonly Usage[], to: readonly Usage[], what: "sentBytes" | "sentFrames" | "cpuMs") =>
    mean(
      to.map((usage, index) => {
        const begin = from[index] as Usage;
        return (usage[what] - begin[what]) / ((usage.at - begin.at) / 1000);
      }),
    );
  const pssMb = (usages: readonly Usage[]) => mean(usages.map((usage) => usage.pssKb)) / 1024;
  const wireRate = (what: keyof Wire) =>
    ((wireAfter?.[what] ?? Number.NaN) - (wireBefore?.[what] ?? Number.NaN)) / NODES / seconds;
  // Reading the figures costs the floor as much as Rollcall.
  const floorCpu = rate(floorBefore, floorAfter, "cpuMs");
  const cpu = (rate(before, after, "cpuMs") - floorCpu) / 10;
  const talkingCpu = (rate(talkingBefore, talkingAfter, "cpuMs") - floorCpu) / 10;
  const connections = mean(after.map((usage) => usage.connections));
  console.log(
    `\n${NODES} nodes at rest for ${seconds} s, per node: ${rate(before, after, "sentFrames").toFixed(2)} frames/s ` +
      `with ${rate(before, after, "sentBytes").toFixed(0)} B, in ${wireRate("packets").toFixed(2)} packets/s,`,
  );
  console.log(
    `  ${connections.toFixed(1)} connections (floor: ${NODES - 1}), ` +
      `PSS ${pssMb(after).toFixed(1)} MB (floor: ${pssMb(floorAfter).toFixed(1)} MB)`,
  );
  console.log(
    `  a bare process that sends and answers as many pings: ${talkingCpu.toFixed(2)} % of a core above the floor`,
  );
  if (wireAfter !== undefined) {
    verdicts.atMost("bytes on the wire per node and second at rest, with headers", wireRate("bytes"), 250, " B");
  }
  verdicts.atMost("processor time per node at rest, above the floor", cpu, 0.1, " % of a core");
  verdicts.atMost("memory of a node above the floor (PSS)", pssMb(after) - pssMb(floorAfter), 6, " MB");
}

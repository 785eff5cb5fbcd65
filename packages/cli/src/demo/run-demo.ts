import type { Clock } from "@rollcall/core";
import { chooseDiscovery } from "./choose-discovery.js";
import type { DemoHost } from "./demo-host.js";
import type { DemoOptions } from "./demo-options.js";
import { DemoRunner } from "./demo-runner.js";
import { type ChosenDiscovery, removeFolder } from "./discovery/discovery-plan.js";
import { probeMulticast } from "./discovery/multicast-probe.js";
import { machineClock } from "./node/messages.js";
import type { DemoEvent, TimelineEntry } from "./output/demo-event.js";
import { TextRenderer } from "./output/text-renderer.js";
import { Timeline } from "./output/timeline.js";
import { DemoProcesses } from "./scenario/demo-processes.js";

const SYSTEM = "demo";

/** @returns the exit code */
export async function runDemo(options: DemoOptions, host: DemoHost): Promise<number> {
  const { explain, interruption, palette, stderr, stdout } = host;
  const startedAt = machineClock.now();
  const clock: Clock = { ...machineClock, now: () => machineClock.now() - startedAt };
  const text = new TextRenderer(palette, explain);
  const timeline = new Timeline<TimelineEntry>(clock, (entries) => {
    stdout.write(options.json ? renderJson(entries) : text.render(entries));
  });
  const emit = (event: DemoEvent, at = clock.now()) => timeline.add({ at, ...event });
  const processes = new DemoProcesses({ clock, offsetMs: -startedAt, onEvent: (entry) => timeline.add(entry) });

  let chosen: ChosenDiscovery;
  try {
    chosen = await chooseDiscovery(options, probeMulticast);
  } catch (error) {
    stderr.write(`rollcall demo: ${(error as Error).message}\n`);
    return 1;
  }
  const { plan, note, registry } = chosen;
  // Runs however this process ends, except by SIGKILL; then the node processes end by themselves.
  const lastResort = () => {
    processes.killAll();
    removeFolder(plan);
  };
  process.on("exit", lastResort);
  try {
    emit({ event: "opening", nodes: options.nodes, discovery: plan });
    if (note !== undefined) emit({ event: "note", text: note });
    const runner = new DemoRunner({ options, processes, clock, interruption, emit });
    return await runner.run({ kind: "start", system: SYSTEM, discovery: plan });
  } finally {
    timeline.flush();
    lastResort();
    process.off("exit", lastResort);
    // After the nodes, which withdraw from it.
    await registry?.stop();
  }
}

/** One JSON object per line. Times are rounded to microseconds. */
function renderJson(entries: readonly TimelineEntry[]): string {
  const round = (_key: string, value: unknown) =>
    typeof value === "number" ? Math.round(value * 1_000) / 1_000 : value;
  return entries.map((entry) => `${JSON.stringify(entry, round)}\n`).join("");
}

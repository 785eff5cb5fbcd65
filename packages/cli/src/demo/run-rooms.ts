import type { Clock } from "@rollcall/core";
import { watchedFile } from "./choose-discovery.js";
import type { DemoHost } from "./demo-host.js";
import type { RoomsOptions } from "./demo-options.js";
import { type FilePlan, removeFolder } from "./discovery/discovery-plan.js";
import { machineClock } from "./node/messages.js";
import { Timeline } from "./output/timeline.js";
import { Balancer } from "./rooms/balancer.js";
import { type RoomsEvent, roomsText } from "./rooms/rooms-event.js";
import { RoomsRunner } from "./rooms/rooms-runner.js";

/** Runs the chat until Ctrl-C. @returns the exit code */
export async function runRooms({ json, ...options }: RoomsOptions, host: DemoHost): Promise<number> {
  const { interruption, palette, stderr, stdout } = host;
  const startedAt = machineClock.now();
  const clock: Clock = { ...machineClock, now: () => machineClock.now() - startedAt };
  const timeline = new Timeline<RoomsEvent>(clock, (events) => {
    const lines = events.map((event) => (json ? `${JSON.stringify(event)}\n` : roomsText(event, palette)));
    stdout.write(lines.join(""));
  });
  let discovery: FilePlan;
  try {
    discovery = watchedFile();
  } catch (error) {
    stderr.write(`rollcall demo: ${(error as Error).message}\n`);
    return 1;
  }
  await using balancer = await Balancer.start();
  const emit = (event: RoomsEvent) => timeline.add(event);
  const { signal } = interruption;
  const runner = new RoomsRunner({ ...options, balancer, clock, offsetMs: -startedAt, discovery, signal, emit });
  // Runs however this process ends, except by SIGKILL; then the other processes end by themselves.
  const lastResort = () => {
    runner.killAll();
    removeFolder(discovery);
  };
  process.on("exit", lastResort);
  try {
    await runner.run();
    return 0;
  } catch (error) {
    stderr.write(`rollcall demo: ${(error as Error).message}\n`);
    return 1;
  } finally {
    await runner.end();
    timeline.flush();
    lastResort();
    process.off("exit", lastResort);
  }
}

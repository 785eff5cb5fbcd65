import { setTimeout as pause } from "node:timers/promises";
import type { Listing } from "@rollcall/core";
import { isReady } from "@rollcall/core/traffic";
import type { TestContext } from "vitest";
import { freePort } from "../ports.ts";
import { NodeProcess } from "../processes/node-process.ts";
import { BUSY_MACHINE_MS } from "../timeouts.ts";
import type { WorkersHandlers, WorkersSetup } from "./programs/workers.ts";

/**
 * Expects that the address of workers of `node:cluster` gets calls exactly while one of them is ready.
 *
 * @param expiryMs the time until the record of a crashed process expires
 */
export async function expectSharedPort(
  adapter: Omit<WorkersSetup, "port">,
  client: { lookup(): Promise<Listing> },
  expiryMs: number,
  { expect, onTestFinished }: TestContext,
): Promise<void> {
  const setup = { ...adapter, port: await freePort() };
  const program = `${import.meta.dirname}/programs/workers.ts`;
  const primary = new NodeProcess<never, WorkersHandlers>(program, { setup, serves: true, onEnd: onTestFinished });
  const readiness = async () => (await client.lookup()).map(isReady);
  const becomes = (expected: boolean[]) =>
    expect.poll(readiness, { timeout: expiryMs + BUSY_MACHINE_MS }).toEqual(expected);
  const [oldest, middle, newest] = [await primary.ask("start"), await primary.ask("start"), await primary.ask("start")];
  await becomes([true]);

  for (const order of ["pause", "stop"] as const) {
    await primary.ask("tell", newest, order);
    expect(await readiness(), `after the ${order} of the newest worker`).toEqual([true]);
  }

  await primary.ask("crash", await primary.ask("start"));
  for (const end = performance.now() + expiryMs; performance.now() < end; await pause(100))
    expect(await readiness(), "after the crash of the newest worker").toEqual([true]);

  for (const worker of [middle, oldest]) await primary.ask("tell", worker, "pause");
  await becomes([false]);
  await primary.ask("tell", middle, "resume");
  await becomes([true]);
  await primary.ask("tell", middle, "stop");
  await becomes([false]);
  await primary.ask("tell", oldest, "stop");
  await becomes([]);
}

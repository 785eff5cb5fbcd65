import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { unexpectedLines } from "../../harness/busy-machine.ts";
import { freePort } from "../../harness/ports.ts";
import type { NodeProcess } from "../../harness/processes/node-process.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { type Backend, Balancer } from "./balancer.ts";
import type { ServiceSetup } from "./setup.ts";
import { SteadyLoad } from "./steady-load.ts";

const SERVICE = fileURLToPath(new URL("programs/service.ts", import.meta.url));
const GRACE_MS = 10_000;

/** `ROLLCALL_FULL_RATE=1` sends 500 requests a second on a busy machine, too, and fails if they are not answered. */
const FULL_RATE = process.env.ROLLCALL_FULL_RATE === "1";

async function plan(): Promise<ServiceSetup[]> {
  const ports = await Promise.all([freePort(), freePort(), freePort()]);
  const contacts = ports.map((port) => `127.0.0.1:${port}`);
  const setup = async (port: number) => {
    const [http, management] = [await freePort(), await freePort()];
    return { port, http, management, contacts, graceMs: GRACE_MS };
  };
  return await Promise.all(ports.map(setup));
}

async function start(setup: ServiceSetup): Promise<NodeProcess> {
  const program = startProgram(SERVICE, { args: [JSON.stringify(setup)] });
  expect(await program.nextLine()).toBe("listens");
  return program;
}

it("no request fails and nothing is logged while three processes restart one after the other", {
  timeout: 600_000,
}, async () => {
  const setups = await plan();
  const balancer = await Balancer.start(setups);
  const isReady = (backend: Backend) => expect.poll(() => balancer.isReady(backend)).toBe(true);
  const programs = await Promise.all(setups.map(start));
  await Promise.all(setups.map(isReady));

  const load = new SteadyLoad(balancer.port, FULL_RATE);
  await expect.poll(() => load.requests).toBeGreaterThan(100);
  for (const [at, setup] of setups.entries()) {
    const program = programs[at] as NodeProcess;
    expect(await program.kill("SIGTERM"), program.stderr).toEqual({ code: 0, signal: null });
    programs.push(await start(setup));
    await isReady(setup);
  }
  const { failures, ...figures } = await load.stop();

  console.log(`${figures.requests} requests, ${figures.perSecond} a second; the slowest took ${figures.slowestMs} ms`);
  expect(failures).toEqual([]);
  // If the machine needs five seconds to start a process, the other two rightly warn that they are only two.
  const lines = programs.flatMap(({ stderr }) => unexpectedLines(stderr));
  expect(lines.filter((line) => !line.includes("With 2 members, keep-majority"))).toEqual([]);
  if (FULL_RATE) expect(figures.perSecond).toBeGreaterThan(490);
});

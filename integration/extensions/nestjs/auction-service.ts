import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { isOfBusyMachine } from "../../harness/busy-machine.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import type { Exit } from "../../harness/processes/child.ts";
import type { NodeProcess } from "../../harness/processes/node-process.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { findNginx, startNginx } from "../../harness/servers/http/nginx.ts";
import { WaitTimeoutError } from "../../harness/timeouts.ts";
import { Bidders } from "./bidders.ts";

const EXAMPLE = join(REPOSITORY, "examples/nestjs");
const GRACE_MS = 5_000;

export const nginx = await findServer("nginx", findNginx);

/** The variable that gives the processes of one test their backend. */
export const newDatabase = () => `DATABASE_FILE=${join(temporaryFolder("auctions", onTestFinished), "auctions.db")}`;

/** Resolves when the process answers a call to an entity. */
export async function start(port: number, ...variables: string[]): Promise<NodeProcess> {
  const program = startProgram(join(EXAMPLE, "dist/main.js"), { prefix: ["env", `PORT=${port}`, ...variables] });
  const status = () => fetch(`http://127.0.0.1:${port}/auctions/none`).then(({ status }) => status, String);
  await expect.poll(status).toBe(404);
  return program;
}

/** As a platform stops a process. @throws WaitTimeoutError if it had to be killed */
export async function stop(program: NodeProcess): Promise<Exit> {
  const exit = await program.kill("SIGTERM", GRACE_MS);
  if (exit.signal !== "SIGKILL") return exit;
  throw new WaitTimeoutError(`The process had not ended ${GRACE_MS} ms after SIGTERM. ${program.stderr}`);
}

export const complaints = ({ stderr, stdout }: NodeProcess) =>
  `${stdout}${stderr}`
    .split("\n")
    .filter((line) => /WARN|ERROR/.test(line))
    .filter((line) => !isOfBusyMachine(line));

export const CONFIG = readFileSync(join(EXAMPLE, "nginx.conf"), "utf8");

/** @param isPaced whether a process stops only when nginx uses another one */
export async function restartBehind(written: string, isPaced: boolean): Promise<void> {
  const plan = async () => ({ http: await freePort() });
  const processes = [await plan(), await plan(), await plan()];
  const database = newDatabase();
  const launch = ({ http }: (typeof processes)[number]) => start(http, database);
  const programs: NodeProcess[] = [];
  for (const planned of processes) programs.push(await launch(planned));

  const front = await freePort();
  const ports = new Map([front, ...processes.map(({ http }) => http)].map((port, at) => [String(3000 + at), port]));
  const config = written.replaceAll(/300\d/g, (port) => `${ports.get(port)}`);
  await using balancer = await startNginx(nginx!, front, `add_header X-Upstream $upstream_addr always; ${config}`);

  const bidders = new Bidders(front);
  onTestFinished(async () => void (await bidders.stop()));
  const underLoad = (requests: number) =>
    expect.poll(() => bidders.requests).toBeGreaterThan(bidders.requests + requests);
  const expectNoFailures = () => {
    const said = `${bidders.failures.length} failures. nginx: ${balancer.lines.slice(-3).join("\n")}`;
    expect(bidders.failures.slice(0, 10), said).toEqual([]);
  };
  await underLoad(300);
  for (const [at, planned] of processes.entries()) {
    const program = programs[at] as NodeProcess;
    bidders.upstreams.clear();
    const others = () => [...bidders.upstreams].filter((port) => port !== planned.http);
    if (isPaced) await expect.poll(others).not.toEqual([]);
    // A timeout of the stop must not hide requests that have failed before it.
    expectNoFailures();
    expect(await stop(program), program.stderr).toEqual({ code: 0, signal: null });
    programs.push(await launch(planned));
  }
  await underLoad(300);
  const perSecond = await bidders.stop();

  console.log(`${bidders.requests} requests, ${perSecond} a second`);
  expectNoFailures();
  expect(perSecond).toBeGreaterThanOrEqual(295);
  for (const [auction, bids] of bidders.accepted) {
    expect(await (await fetch(`http://127.0.0.1:${front}/auctions/${auction}`)).json()).toMatchObject({ bids });
  }
  expect(programs.flatMap(complaints)).toEqual([]);
}

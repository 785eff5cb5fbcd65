import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";

const EXAMPLE = join(REPOSITORY, "examples/auction");
/** So many that each node owns some, most likely. */
const LOTS = ["vase", "clock", "lamp", "chair", "rug", "map"];

interface Status {
  readonly bids: readonly { readonly bidder: string; readonly cents: number }[];
  readonly closesAt?: number;
  readonly closedAt?: number;
}

it("auctions keep every confirmed bid through a kill of all nodes, and then close without a call", async () => {
  const folder = temporaryFolder("auction", onTestFinished);
  const path = join(folder, "auctions.db");
  const ports = await Promise.all([0, 1, 2].map(() => freePort()));
  const startAll = async () => {
    const main = join(EXAMPLE, "dist/main.js");
    const start = async (port: number) => {
      const node = startProgram(main, { args: [`${port}`, path] });
      await node.nextLine();
      return node;
    };
    // On a slow machine, nodes that compete to form the cluster wait for seconds.
    return [await start(ports[0] as number), ...(await Promise.all(ports.slice(1).map(start)))];
  };
  let turn = 0;
  const send = (method: string, target: string) =>
    fetch(`http://127.0.0.1:${ports[turn++ % ports.length]}/${target}`, { method });
  const statusOf = async (method: string, target: string) => {
    const response = await send(method, target);
    expect(response.status).toBe(200);
    return (await response.json()) as Status;
  };

  const began = performance.now();
  const nodes = await startAll();
  const startSeconds = (performance.now() - began) / 1_000;
  for (const lot of LOTS) await statusOf("PUT", `${lot}?seconds=86400`);
  const confirmed = LOTS.map((): number[] => []);
  // Each bidder ends with the error of the request that the kill cuts.
  const bidding = Promise.allSettled(
    LOTS.map(async (lot, index) => {
      for (let cents = 1; ; cents++) {
        const response = await send("POST", `${lot}?bidder=ada&cents=${cents}`);
        if (response.ok) confirmed[index]?.push(cents);
        await response.text();
      }
    }),
  );
  await expect.poll(() => Math.min(...confirmed.map(({ length }) => length))).toBeGreaterThan(20);
  // The end is late enough for the nodes to be back, on a machine of any speed.
  const ends = await Promise.all(LOTS.map((lot) => statusOf("PUT", `${lot}?seconds=${1 + 2 * startSeconds}`)));
  for (const node of nodes) node.signal("SIGKILL");
  await Promise.all([bidding, ...nodes.map(({ exited }) => exited)]);
  const killedAt = Date.now();

  await startAll();
  // A call would wake an auction, so only the file is read.
  using database = new DatabaseSync(path, { readOnly: true, timeout: 60_000 });
  const closed = database.prepare("SELECT key FROM rollcall_states WHERE state ->> '$.values.closedAt' IS NOT NULL");
  await expect.poll(() => closed.all()).toHaveLength(LOTS.length);

  for (const [index, lot] of LOTS.entries()) {
    const { bids, closedAt, closesAt } = await statusOf("GET", lot);
    expect(bids.map(({ cents }) => cents)).toEqual(expect.arrayContaining(confirmed[index] as number[]));
    expect(closedAt).toBeGreaterThanOrEqual(Math.max(killedAt, Number(ends[index]?.closesAt)));
    expect(closesAt).toBeUndefined();
    expect((await send("POST", `${lot}?bidder=bo&cents=1000000`)).status).toBe(409);
  }
});

it("the auction refuses bad input with a status of 4xx", async () => {
  const port = await freePort();
  const path = join(temporaryFolder("auction", onTestFinished), "auctions.db");
  await startProgram(join(EXAMPLE, "dist/main.js"), { args: [`${port}`, path] }).nextLine();
  const send = async (method: string, target: string) =>
    (await fetch(`http://127.0.0.1:${port}/${target}`, { method })).status;
  expect(await send("PUT", "vase?seconds=60")).toBe(200);
  for (const cents of ["", "many", "1.5", "1e99"]) {
    expect.soft(await send("POST", `vase?bidder=ada&cents=${cents}`), cents).toBe(400);
  }
  expect.soft(await send("GET", "/")).toBe(404);
  expect.soft(await send("DELETE", "vase")).toBe(405);
});

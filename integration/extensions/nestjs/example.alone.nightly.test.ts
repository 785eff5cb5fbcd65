import { expect, it } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { CONFIG, complaints, newDatabase, nginx, restartBehind, start, stop } from "./auction-service.ts";

// nginx avoids a server for 10 s after a refused connection, so it has none left if all three restart within that time.
it.skipIf(!nginx)("no request fails and no bid is lost while three processes restart behind a plain nginx", () =>
  restartBehind(CONFIG.replaceAll(" max_fails=0", ""), true),
);

it("one process serves alone, and starts again on the same port at once, as in watch mode", async () => {
  const port = await freePort();
  const variables = [newDatabase(), "NODE_ENV=development"];
  const first = await start(port, ...variables);
  expect(await stop(first)).toEqual({ code: 0, signal: null });
  expect([first, await start(port, ...variables)].flatMap(complaints)).toEqual([]);
});

it("a bad amount or id gets 400, and does not reach an auction", async () => {
  const port = await freePort();
  const program = await start(port, newDatabase());
  const bid = async (id: string, cents: string) => {
    const body = new URLSearchParams({ cents });
    return (await fetch(`http://127.0.0.1:${port}/auctions/${id}/bids`, { method: "POST", body })).status;
  };
  for (const cents of ["many", "1.5", "9".repeat(20)]) expect.soft(await bid("vase", cents), cents).toBe(400);
  expect.soft(await bid("v".repeat(2_000), "1")).toBe(400);
  expect.soft((await fetch(`http://127.0.0.1:${port}/auctions/${"v".repeat(2_000)}`)).status).toBe(400);
  expect(await bid("vase", "1")).toBe(201);
  expect(complaints(program)).toEqual([]);
});

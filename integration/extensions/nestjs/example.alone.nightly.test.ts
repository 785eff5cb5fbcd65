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

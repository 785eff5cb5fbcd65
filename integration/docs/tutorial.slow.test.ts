/** Plays the tutorial with its own files, on each of its databases. */
import { basename, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { findFaultyNetworks, Site } from "../harness/network/site.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { DATABASES } from "./support/tutorial-databases.ts";
import { forTests, release, replaced, startService, TUTORIAL } from "./support/tutorial-service.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

it("the test of the tutorial passes", async () => {
  const program = startProgram(join(release(), "show.test.ts"));
  expect([await program.exited, program.stdout]).toEqual([
    { code: 0, signal: null },
    expect.stringContaining("pass 1"),
  ]);
});

// A network namespace leaves the ports of the page free, so the commands run as they are written.
it.skipIf(!namespaces)(
  "a plain rollcall explain reports the three processes of the tutorial, and a killed one",
  async () => {
    const { processOptions } = (await Site.create(1, onTestFinished)).machine(1);
    const cwd = release((file, code) => forTests(file, code, "sqlite"));
    const [, command = "", shown = "no output"] = /^\$ npx rollcall (.+)\n(.+)/m.exec(TUTORIAL) ?? [];
    const explain = async () => {
      const cli = startProgram(join(REPOSITORY, "packages/cli/dist/bin.js"), {
        ...processOptions,
        args: command.split(" "),
      });
      await cli.exited;
      return cli.stdout;
    };
    const nodes = [];
    for (const [, variables = ""] of TUTORIAL.matchAll(/^(PORT=.+) node main\.ts$/gm)) {
      const env = {
        ...Object.fromEntries(variables.split(" ").map((each) => each.split("="))),
        DATABASE_URL: "booking.db",
      };
      nodes.push(startProgram(join(cwd, "main.ts"), { ...processOptions, cwd, env }));
      await expect.poll(explain).toContain("is up");
    }
    await expect.poll(explain).toContain(shown);
    await nodes[2]?.kill("SIGKILL");
    await expect.poll(explain).toMatch(/The process of \S+ (has )?ended/);
  },
);

describe.each(DATABASES)("the service of the tutorial with $name", ({ name, isAvailable, start }) => {
  it.skipIf(!isAvailable)(
    "sells each seat once, through a crash, a deploy and a rollback",
    { timeout: 300_000 },
    async () => {
      const DATABASE_URL = await start();
      const adapt = (file: string, code: string) => forTests(file, code, name);
      const line = /```ts fragment\n(.*)\n/.exec(TUTORIAL)?.[1] as string;
      const first = release(adapt);
      const second = release((file, code) =>
        file === "show.ts" ? replaced(adapt(file, code), /.*isSold: true.*/, line) : adapt(file, code),
      );
      const run = async (folder: string) => {
        const service = await startService(folder, { DATABASE_URL, HOLD_MS: "20000", RELEASE: basename(folder) });
        return { ...service, busy: new Set<Promise<unknown>>() };
      };

      const nodes = await Promise.all([run(first), run(first), run(first)]);
      const post = (at: number, path: string) => {
        const node = nodes[at % nodes.length] as (typeof nodes)[0];
        const status = node.post(path).finally(() => node.busy.delete(status));
        node.busy.add(status);
        return status;
      };
      const asPage = [
        await post(0, "hold/premiere/A1/ada"),
        await post(1, "hold/premiere/A1/bob"),
        await post(2, "buy/premiere/A1/ada"),
      ];
      expect([...asPage, await post(0, "hold/premiere/A2/eve")]).toEqual([200, 409, 200, 200]);

      await nodes.shift()?.program.kill("SIGKILL");
      await expect.poll(() => post(0, "hold/premiere/A1/bob")).toBe(409);
      nodes.push(await run(first));

      const sold: string[] = [];
      const unexpected: unknown[] = [];
      let isSelling = true;
      const selling = (async () => {
        for (let at = 0; isSelling; at++, await pause(20)) {
          const seat = `show-${at % 20}/B${at}`;
          const statuses = [await post(at, `hold/${seat}/ada`), await post(at + 1, `buy/${seat}/ada`)];
          if (statuses.every((status) => status === 200)) sold.push(seat);
          else unexpected.push(seat, statuses);
        }
      })().catch((error) => unexpected.push(error));
      for (const folder of [second, second, second, first, first, first]) {
        nodes.push(await run(folder));
        const old = nodes.shift() as (typeof nodes)[0];
        await Promise.allSettled(old.busy);
        expect([await old.program.kill("SIGTERM"), old.program.stderr]).toMatchObject([
          { code: 0 },
          expect.any(String),
        ]);
      }
      isSelling = false;
      await selling;
      expect([unexpected, sold.length > 6]).toEqual([[], true]);
      for (const [at, seat] of sold.entries()) expect(await post(at, `hold/${seat}/bob`), seat).toBe(409);
      await expect.poll(() => post(0, "hold/premiere/A2/bob")).toBe(200);
      expect(await post(1, "hold/premiere/A1/bob")).toBe(409);
    },
  );
});

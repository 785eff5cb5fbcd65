/** Plays the tutorial with its own files, on each of its databases. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { DATABASES } from "./support/tutorial-databases.ts";

const page = readFileSync(join(REPOSITORY, "docs/guide/tutorial.md"), "utf8");

function replaced(text: string, from: string | RegExp, to: string): string {
  expect(text).toMatch(from);
  return text.replace(from, to);
}

/** Saves the files of the page. @returns their folder */
function release(change = (_name: string, code: string) => code): string {
  mkdirSync(join(REPOSITORY, ".cache/guide"), { recursive: true });
  const folder = mkdtempSync(join(REPOSITORY, ".cache/guide/tutorial-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const { code } of examplesIn(page)) {
    const name = /^\/\/ (\S+)/.exec(code)?.[1] as string;
    writeFileSync(join(folder, name), change(name, code));
  }
  return folder;
}

it("the test of the tutorial passes", async () => {
  const program = startProgram(join(release(), "show.test.ts"));
  expect([await program.exited, program.stdout]).toEqual([
    { code: 0, signal: null },
    expect.stringContaining("pass 1"),
  ]);
});

describe.each(DATABASES)("the service of the tutorial with $name", ({ name, isAvailable, start }) => {
  it.skipIf(!isAvailable)(
    "sells each seat once, through a crash, a deploy and a rollback",
    { timeout: 300_000 },
    async () => {
      const DATABASE_URL = await start();
      const adapt = (file: string, code: string) => {
        if (file === "show.ts") return replaced(code, "HOLD_MS = 600_000", "HOLD_MS = Number(process.env.HOLD_MS)");
        if (file !== "main.ts") return code;
        const own = code.replaceAll("postgres", name).replace("sqliteBackend({ url:", "sqliteBackend({ path:");
        // The test stays on loopback, and has no load balancer that needs time.
        const local = replaced(own, "DATABASE_URL });", 'DATABASE_URL });\n  settings.node.host = "127.0.0.1";');
        return replaced(
          replaced(local, "graceMs: 10_000", "graceMs: 60_000, drainMs: 0"),
          "listen(Number(PORT))",
          'listen(Number(PORT), "127.0.0.1")',
        );
      };
      const line = /```ts fragment\n(.*)\n/.exec(page)?.[1] as string;
      const first = release(adapt);
      const second = release((file, code) =>
        file === "show.ts" ? replaced(adapt(file, code), /.*isSold: true.*/, line) : adapt(file, code),
      );
      const run = async (folder: string) => {
        const [port, management] = [await freePort(), await freePort()];
        const env = {
          DATABASE_URL,
          PORT: `${port}`,
          MANAGEMENT_PORT: `${management}`,
          HOLD_MS: "20000",
        };
        const program = startProgram(join(folder, "main.ts"), { env });
        onTestFailed(() => console.error(`stderr of the node at port ${port}:\n${program.stderr}`));
        const ready = () =>
          fetch(`http://127.0.0.1:${management}/ready`).then(
            ({ status }) => status,
            () => program.stderr,
          );
        await expect.poll(ready).toBe(200);
        const post = (path: string) =>
          fetch(`http://127.0.0.1:${port}/${path}`, { method: "POST" }).then(({ status }) => status);
        await expect.poll(() => post("").catch(String)).toBe(404);
        return { program, post, busy: new Set<Promise<unknown>>() };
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
        const old = nodes.shift() as (typeof nodes)[0];
        await Promise.allSettled(old.busy);
        expect([await old.program.kill("SIGTERM"), old.program.stderr]).toMatchObject([
          { code: 0 },
          expect.any(String),
        ]);
        nodes.push(await run(folder));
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

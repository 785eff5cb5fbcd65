import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { discover, next } from "./support/discover.ts";

const SUCCESS = { code: 0, signal: null };

function folder(): string {
  const path = temporaryFolder("discover", onTestFinished);
  return path;
}

it("rollcall discover --watch prints what is added and removed until Ctrl-C, and exits with 0", async () => {
  const file = join(folder(), "nodes.txt");
  writeFileSync(file, "10.0.0.1:7000\n10.0.0.2:7000\n");
  const program = discover("--watch", `static:?file=${file}&settleMs=10`);
  expect(await program.nextLine()).toMatch(/^static\(.*\) lists 2 instances\.$/);
  for (let line = 0; line < 4; line++) await program.nextLine();
  appendFileSync(file, "10.0.0.3:7000\n");
  expect(await program.nextLine()).toMatch(/^\d\d:\d\d:\d\d {2}\+ 10\.0\.0\.3:7000$/);
  writeFileSync(file, "10.0.0.3:7000\n10.0.0.2:7000\n");
  expect(await program.nextLine()).toMatch(/^\d\d:\d\d:\d\d {2}- 10\.0\.0\.1:7000$/);
  expect(await program.kill("SIGINT")).toEqual(SUCCESS);
});

it("rollcall discover --watch reports an outage after the first listing, and its end", async () => {
  const file = join(folder(), "nodes.txt");
  writeFileSync(file, "10.0.0.1:7000\n");
  const module = join(folder(), "flaky.mjs");
  writeFileSync(
    module,
    `let sessions = 0;
    export default {
      name: "flaky",
      lookup: async () => [],
      async *subscribe({ signal }) {
        sessions++;
        yield [{ host: "10.0.0.1", port: 7000 }];
        if (sessions === 1) throw new Error("gone \\u001b[2J");
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      },
    };`,
  );
  const program = discover("--watch", "--json", module);
  expect(await next(program, "listing")).toMatchObject({ discovery: "flaky", instances: [{ port: 7000 }] });
  expect(await next(program, "failed")).toMatchObject({ code: "UNAVAILABLE", message: "flaky: gone \u001b[2J" });
  expect(await next(program, "recovered")).toMatchObject({ instances: [{ port: 7000 }] });
  expect(await program.kill("SIGTERM")).toEqual(SUCCESS);
  expect(program.stdout).not.toContain("\u001b");
});

it("rollcall discover --watch exits with 1 if there is no first listing", async () => {
  const program = discover("--watch", `etcd://127.0.0.1:${await freePort()}/orders`);
  expect(await program.exited).toEqual({ code: 1, signal: null });
  expect(program.stderr).toMatch(/^rollcall discover: etcd\(orders\): .*ECONNREFUSED.*\(UNAVAILABLE\)\n$/);
});

it("rollcall discover --announce registers an address by multicast DNS until Ctrl-C", async () => {
  const where = `mdns:orders?interfaces=127.0.0.1&port=${await freePort()}`;
  const announcing = discover("--json", "--announce", "127.0.0.1:7009", where);
  expect(await next(announcing, "announced")).toMatchObject({ instance: { host: "127.0.0.1", port: 7009 } });
  const listed = async () => (await next(discover("--json", where), "listing")).instances?.map(({ port }) => port);
  expect(await listed()).toEqual([7009]);
  announcing.signal("SIGINT");
  expect(await next(announcing, "withdrawn")).toMatchObject({ instance: { port: 7009 } });
  expect(await announcing.exited).toEqual(SUCCESS);
  expect(await listed()).toEqual([]);
});

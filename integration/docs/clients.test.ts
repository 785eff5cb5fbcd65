import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { expect, it } from "vitest";
import { isOfBusyMachine } from "../harness/busy-machine.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { exampleModule } from "./support/example-module.ts";

class Wallet extends DistributedActor.with("add") {
  #cents = 0;

  add(cents: number): number {
    this.#cents += cents;
    return this.#cents;
  }
}

it("the script of the page on clients calls and ends, and its server has nothing to report", async (test) => {
  const cwd = temporaryFolder("clients", test.onTestFinished);
  const warnings: unknown[] = [];
  const note = (...line: unknown[]) => void warnings.push(line);
  await using server = await ClusterSystem.start("bank", (settings) => {
    settings.backend = sqliteBackend({ path: join(cwd, "bank.db") });
    settings.node.port = 0;
    settings.logger = { debug() {}, info() {}, warn: note, error: note };
  });
  entities(server).host("wallet", Wallet);
  await server.cluster.joined();
  const { changes = [] } = server.cluster.explain();
  const script = exampleModule("actors/clients", "settings.client");
  const wallet =
    'class Wallet extends (await import("@rollcall/cluster/actors")).DistributedActor.with("add") { add() {} }';
  writeFileSync(script, `${wallet}\n${readFileSync(script, "utf8")}`);
  const run = () =>
    promisify(execFile)(process.execPath, ["--no-warnings", script], { cwd, signal: test.signal, env: {} });

  expect(await run()).toEqual({ stdout: "500\n", stderr: "" });
  writeFileSync(script, readFileSync(script, "utf8").replace("system.shutdown()", "setImmediate(process.exit)"));
  expect(await run()).toEqual({ stdout: "1000\n", stderr: "" });

  await expect.poll(() => server.cluster.explain().clients).toBeUndefined();
  expect(server.cluster.explain().changes).toHaveLength(changes.length);
  expect(warnings.filter((line) => !isOfBusyMachine(String(line)))).toEqual([]);
});

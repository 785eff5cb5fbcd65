import { join } from "node:path";
import { managementServer } from "@rollcall/management";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { startCluster } from "../../system/cluster/support/node.ts";
import { Program } from "../../system/cluster/support/program.ts";

const PROGRAM = join(REPOSITORY, "packages/cli/dist/bin.js");

it("the commands for a live node end by themselves or with Ctrl-C, and exit with 0", async () => {
  const [system] = await startCluster(2);
  const management = await managementServer(system as NonNullable<typeof system>, { port: 0 });
  onTestFinished(() => management.close());
  const run = (command: string) => Program.start(PROGRAM, { args: [command, "--url", management.url] });

  const members = run("members");
  expect(await members.exited, members.stderr).toEqual({ code: 0, signal: null });
  expect(members.stdout).toContain("Nothing is wrong.");

  const events = run("events");
  expect(await events.line()).toMatch(/ orders has 2 members; /);
  events.kill("SIGINT");
  expect(await events.exited, events.stderr).toEqual({ code: 0, signal: null });
});

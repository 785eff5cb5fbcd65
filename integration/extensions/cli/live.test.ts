import { join } from "node:path";
import { managementServer } from "@rollcall/management";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { startCluster } from "../../system/cluster/support/node.ts";

const PROGRAM = join(REPOSITORY, "packages/cli/dist/bin.js");

it("the commands for a live node end by themselves or with Ctrl-C, and exit with 0", async () => {
  const [system] = await startCluster(2);
  const management = await managementServer(system as NonNullable<typeof system>, { port: 0 });
  onTestFinished(() => management.close());
  const run = (command: string) => startProgram(PROGRAM, { args: [command, "--url", management.url] });

  const members = run("members");
  expect(await members.exited, members.stderr).toEqual({ code: 0, signal: null });
  expect(members.stdout).toContain("Nothing is wrong.");

  const events = run("events");
  expect(await events.nextLine()).toMatch(/ orders has 2 members; /);
  expect(await events.kill("SIGINT"), events.stderr).toEqual({ code: 0, signal: null });
});

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { findServer } from "../../scripts/lib/server-report.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Ethernet, findNamespaces } from "../harness/network/namespaces.ts";
import { startWatched, untilWhole } from "../system/first-program/support/watched.ts";
import { exampleModule } from "./support/example-module.ts";

const namespaces = await findServer("network-namespaces", findNamespaces);

const read = (page: string) => readFileSync(join(REPOSITORY, page), "utf8").replaceAll("```js\n", "```ts\n");

/** The examples that start a node, and say how it finds the others. */
const PROGRAMS = filesOf(REPOSITORY, "**/*.md")
  .flatMap((page) => examplesIn(read(page)).map((example) => ({ page, ...example })))
  .filter(({ code }) => /ClusterSystem\.start|\.forRoot/.test(code))
  .filter(({ code }) => /\.(discovery|backend)\b|\w(Discovery|Backend)\(/.test(code));

function reachesOtherMachines(code: string): boolean {
  // A backend on a server chooses the address.
  if (/\b(?!sqlite)\w+Backend\(|backendFromUrl\(/.test(code)) return true;
  return /\.node\.host = /.test(code) && /\.(secret|tls) = /.test(code) && !/"127\.0\.0\.1|sqliteBackend/.test(code);
}

it("each complete program of the manual has the settings for two machines, or says that it is for one", () => {
  expect(PROGRAMS.length).toBeGreaterThan(30);
  const silent = PROGRAMS.filter(({ code }) => !reachesOtherMachines(code) && !/\/\/.*\bone machine/.test(code));
  expect(silent.map(({ page, line }) => `${page}:${line}`)).toEqual([]);
});

it.skipIf(!namespaces).each(["static:10.0.0.7:7337,10.0.0.8:7337", "mdns:orders-cluster"])(
  "the program of Discovery by URL forms a cluster on two machines with %s",
  async (DISCOVERY) => {
    const program = exampleModule("discovery/overview", "discoveryFromUrl");
    const network = await Ethernet.create(onTestFinished);
    const machines = [await network.addHost("10.0.0.7/24"), await network.addHost("10.0.0.8/24")];
    const nodes = machines.map((machine) => startWatched(program, machine, { DISCOVERY }));
    await untilWhole(() => nodes);
  },
);

import { mkdtemp, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ConformanceHarness, discoveryConformance } from "@rollcall/conformance";
import type { ServiceInstance } from "@rollcall/core";
import { it } from "vitest";
import { onlyGroups } from "../../../packages/conformance/test/support/vitest-runner.js";
import { execDiscovery } from "../src/index.js";

const READS = "the adapter only reads";

/** The program prints a file. */
const harness: ConformanceHarness = {
  name: "exec",
  has: ["options"],
  settleMs: 30_000,
  without: {
    announce: READS,
    listsItself: READS,
    forget: READS,
    quietWatch: "the adapter only polls",
    stall: "a program that hangs is killed, which the tests of the adapter check",
    unknownService: "the program chooses the service",
    door: "there is no server",
    credentials: "the program logs in",
  },
  async open() {
    const folder = await mkdtemp(join(tmpdir(), "rollcall-exec-"));
    const file = join(folder, "nodes");
    let entries: ServiceInstance[] = [];
    const write = async (next: ServiceInstance[]) => {
      entries = next;
      await writeFile(`${file}.new`, JSON.stringify(entries));
      await rename(`${file}.new`, file);
    };
    const others = ({ host, port }: ServiceInstance) =>
      entries.filter((each) => each.host !== host || each.port !== port);
    await write([]);
    return {
      create: (pass) => execDiscovery(pass({ command: ["cat", file], pollMs: 100 })),
      add: (instance) => write([...others(instance), instance]),
      remove: (instance) => write(others(instance)),
      addDuplicate: (instance) => write([...entries, { ...instance, id: "another" }]),
      addMalformed: () => write([...entries, { host: "10.77.99.99", port: 0 }]),
      makeUnavailable: () => rename(file, `${file}.away`),
      restore: () => rename(`${file}.away`, file),
      dispose: () => rm(folder, { recursive: true }),
    };
  },
};

// The other groups test the polling of core.
const groups = onlyGroups("identity", "listings", "lookup", "failures", "malformed records", "escaping", "handles");

if (process.platform === "win32") it.skip("exec: discovery conformance needs cat");
else discoveryConformance(groups, harness);

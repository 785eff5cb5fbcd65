import { mkdtemp, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { doubtLosses } from "@rollcall/core/traffic";
import { expect, it, onTestFinished } from "vitest";
import { staticDiscovery } from "../src/index.js";

it.each(["servers.csv", "*.csv"])(
  "the columns for traffic count, and rows that a person deletes from %s are not doubted",
  async (name) => {
    const folder = await mkdtemp(join(tmpdir(), "rollcall-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    const file = join(folder, "servers.csv");
    await writeFile(file, "a:1\nb:1\nc:1\n");
    await using discovery = doubtLosses(staticDiscovery({ file: join(folder, name) }));
    const listings = discovery.subscribe()[Symbol.asyncIterator]();
    await listings.next();
    await writeFile(`${file}.new`, "host,port,Weight,ready,zone\na,1,5,yes,\n");
    await rename(`${file}.new`, file);
    expect((await listings.next()).value).toEqual([{ host: "a", port: 1, metadata: { weight: "5", ready: "yes" } }]);
  },
);

it("a weight beside the host counts in a list of the program", async () => {
  const written = { host: "a", port: 1, weight: 5 };
  expect(await staticDiscovery([written]).lookup()).toEqual([{ host: "a", port: 1, metadata: { weight: "5" } }]);
});

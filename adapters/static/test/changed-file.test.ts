import { mkdtempDisposableSync, renameSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { staticDiscovery } from "../src/index.js";

it("a changed file is parsed twice at most, and its unchanged instances stay the same objects", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "rollcall-static-"));
  const file = join(folder.path, "nodes.json");
  const listOf = (zone: string) => JSON.stringify(["a:1", { host: "b", port: 1 }, { host: "c", port: 1, zone }]);
  writeFileSync(file, listOf("east"));
  await using discovery = staticDiscovery({ file, settleMs: 20 });
  const listings = discovery.subscribe()[Symbol.asyncIterator]();
  const { value: before } = await listings.next();
  using parse = vi.spyOn(JSON, "parse");
  writeFileSync(`${file}.new`, listOf("west"));
  renameSync(`${file}.new`, file);
  const { value: after } = await listings.next();
  expect(after[2].metadata).toEqual({ zone: "west" });
  expect.soft([after[0] === before[0], after[1] === before[1]]).toEqual([true, true]);
  // Once to see that the text is complete, and once to read it.
  expect(parse.mock.calls.filter(([text]) => text === listOf("west")).length).toBeLessThanOrEqual(2);
});

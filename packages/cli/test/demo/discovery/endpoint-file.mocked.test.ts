import { mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { removeLine } from "../../../src/demo/discovery/endpoint-file.js";

vi.mock("node:fs/promises", { spy: true });

// nodejs/node #29481
it("a line is removed although Windows refuses to replace the file while another node reads it", async () => {
  const folder = await mkdtemp(join(tmpdir(), "rollcall-endpoints-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, "nodes.txt");
  await writeFile(file, "a:1\nb:1\n");
  vi.mocked(rename).mockRejectedValueOnce(Object.assign(new Error("operation not permitted"), { code: "EPERM" }));
  await removeLine(file, "a:1");
  expect([await readFile(file, "utf8"), vi.mocked(rename).mock.calls.length]).toEqual(["b:1\n", 2]);
});

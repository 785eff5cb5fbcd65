import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { addLine, removeLine } from "../../../src/demo/discovery/endpoint-file.js";

let folder: string;
let file: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "rollcall-cli-test-"));
  file = join(folder, "nodes.txt");
  writeFileSync(file, "# nodes\n");
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const lines = () => readFileSync(file, "utf8").split("\n");

describe("the file in which nodes register", () => {
  it("keeps its other lines when a line is added or removed", async () => {
    await addLine(file, "127.0.0.1:1");
    await addLine(file, "127.0.0.1:2");
    await removeLine(file, "127.0.0.1:1");
    expect(lines()).toEqual(["# nodes", "127.0.0.1:2", ""]);
    await removeLine(file, "127.0.0.1:2");
    await removeLine(file, "127.0.0.1:2");
    expect(lines()).toEqual(["# nodes", ""]);
  });

  it("loses no line during concurrent changes, and leaves no other file behind", async () => {
    const all = Array.from({ length: 20 }, (_, index) => `127.0.0.1:${index + 1}`);
    await Promise.all(all.slice(0, 10).map((line) => addLine(file, line)));
    await Promise.all([
      ...all.slice(0, 10).map((line) => removeLine(file, line)),
      ...all.slice(10).map((line) => addLine(file, line)),
    ]);
    expect(lines().toSorted()).toEqual(["", "# nodes", ...all.slice(10)].toSorted());
    expect(readdirSync(folder)).toEqual(["nodes.txt"]);
  });

  it("accepts changes after a process died while it held the lock", async () => {
    writeFileSync(`${file}.lock`, "");
    await addLine(file, "127.0.0.1:1");
    expect(lines()).toContain("127.0.0.1:1");
  });

  it("takes the lock of a process that died, whatever the lock's age", async () => {
    const { pid } = spawnSync(process.execPath, ["--version"]);
    writeFileSync(`${file}.lock`, String(pid));
    await addLine(file, "127.0.0.1:1");
    expect(lines()).toContain("127.0.0.1:1");
  });

  it("is not created again after its folder was removed", async () => {
    rmSync(folder, { recursive: true });
    await expect(addLine(file, "127.0.0.1:1")).rejects.toThrow("ENOENT");
    await expect(removeLine(file, "127.0.0.1:1")).rejects.toThrow("ENOENT");
  });
});

import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { runProgram } from "../../src/program.js";
import { MemoryTerminal } from "../support/memory-terminal.js";

vi.mock(import("node:fs"), async (original) => {
  const fs = await original();
  return { ...fs, renameSync: vi.fn(fs.renameSync), writeFileSync: vi.fn(fs.writeFileSync) };
});

async function discover(...args: string[]) {
  const terminal = new MemoryTerminal();
  return { code: await runProgram(["discover", ...args], terminal), err: terminal.err };
}

it("--file-sd writes the listing with the given port, and a lookup that fails leaves the file as it is", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-file-sd-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "orders.json");
  expect(await discover("--file-sd", file, "--port", "7733", "static:[fd00::9]:7337")).toEqual({ code: 0, err: "" });
  expect((await discover("--file-sd", file, "exec:false")).code).toBe(1);
  expect(JSON.parse(readFileSync(file, "utf8"))).toEqual([{ targets: ["[fd00::9]:7733"], labels: {} }]);
  expect(readdirSync(folder)).toEqual(["orders.json"]);
});

it("--file-sd gives each key of the metadata a label of its own", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-file-sd-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [list, file] = [join(folder, "list.json"), join(folder, "orders.json")];
  writeFileSync(
    list,
    JSON.stringify([{ host: "a", port: 1, metadata: { "a.b": 2, "a-b": 1, 地: "東京", 環: "本番" } }]),
  );
  await discover("--file-sd", file, `static:?file=${list}`);
  const labels = Object.entries(JSON.parse(readFileSync(file, "utf8"))[0].labels).join(" ");
  expect(labels.replaceAll("__meta_rollcall_metadata_", "")).toBe("a_b,1 a_b_,2 u5730,東京 u74b0,本番");
});

it("--file-sd keeps the mode of the file, and writes through a symbolic link", async ({ skip }) => {
  skip(process.platform === "win32", "needs Unix for modes and symbolic links");
  const folder = mkdtempSync(join(tmpdir(), "rollcall-file-sd-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [file, link] = [join(folder, "orders.json"), join(folder, "link.json")];
  writeFileSync(file, "[]", { mode: 0o640 });
  symlinkSync(file, link);
  await discover("--file-sd", link, "static:10.0.0.7:1");
  expect([statSync(file).mode & 0o777, readFileSync(file, "utf8")]).toEqual([
    0o640,
    expect.stringContaining("10.0.0.7"),
  ]);
});

// rename(2) fails with EBUSY for a mount point. In a container, the directory around it is often read-only, or root's.
it.each([
  ["EBUSY", renameSync],
  ["EROFS", writeFileSync],
  ["EACCES", writeFileSync],
])("--file-sd overwrites a file that is mounted on its own, and cannot be replaced (%s)", async (code, step) => {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-file-sd-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "orders.json");
  writeFileSync(file, `[${" ".repeat(1_000)}]`);
  vi.mocked(step).mockImplementationOnce(() => {
    throw Object.assign(new Error(code), { code });
  });
  expect(await discover("--file-sd", file, "static:10.0.0.7:1")).toEqual({ code: 0, err: "" });
  expect(JSON.parse(readFileSync(file, "utf8"))).toEqual([{ targets: ["10.0.0.7:1"], labels: {} }]);
  expect(readdirSync(folder)).toEqual(["orders.json"]);
});

it.each([
  [["--file-sd", "/rollcall-no-such-folder/orders.json"], 1, "cannot write /rollcall-no-such-folder/orders.json"],
  [["--watch", "--file-sd", "/rollcall-no-such-folder/orders.json"], 1, "cannot write"],
  [["--file-sd", "orders"], 2, "ends in .json"],
  [["--file-sd", "orders.json", "--port", "http"], 2, "--port has to be"],
  [["--port", "7733"], 2, "--port needs --file-sd"],
])("%j ends with code %i", async (args, code, message) => {
  expect(await discover(...args, "static:10.0.0.7:1")).toEqual({ code, err: expect.stringContaining(message) });
});

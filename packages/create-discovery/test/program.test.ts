import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { runProgram } from "../src/program.js";

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "create-discovery-"));
});
afterEach(() => rmSync(root, { recursive: true }));

/** Runs the program. `typed` are the lines that the user types; without them, there is no terminal. */
async function run(args: string[], ...typed: string[]) {
  const terminal = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() };
  Object.assign(terminal.stdin, { isTTY: typed.length > 0 });
  let stdout = "";
  terminal.stdout.on("data", (chunk) => {
    stdout += chunk;
    if (/[:)] $/.test(String(chunk)) && typed.length > 0) terminal.stdin.write(`${typed.shift()}\n`);
    else if (/[:)] $/.test(String(chunk))) terminal.stdin.end();
  });
  const code = await runProgram(args, terminal);
  return { code, stdout, stderr: String(terminal.stderr.read() ?? "") };
}

describe("npm create @rollcall/discovery", () => {
  it("a name is enough to make a project without a question", async () => {
    const folder = join(root, "plugin");
    const { code, stdout } = await run(["My", "Registry", "--folder", folder]);
    expect(stdout).toContain("npm install");
    expect(code).toBe(0);
    expect(readdirSync(folder)).toEqual(expect.arrayContaining([".gitignore", "README.md", "package.json", "src"]));
    const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    expect(manifest).toMatchObject({
      name: "rollcall-discovery-my-registry",
      keywords: expect.arrayContaining(["rollcall-discovery"]),
      dependencies: { "@rollcall/core": expect.stringMatching(/^>=\d/) },
    });
  });

  it("without a name, it asks for the name and whether nodes can register themselves", async () => {
    const folder = join(root, "plugin");
    const { code } = await run(["--folder", folder], "redis", "n");
    expect(code).toBe(0);
    const source = readFileSync(join(folder, "src/discovery.ts"), "utf8");
    expect(source).toContain("redisDiscovery");
    expect(source).not.toContain("registration");
    expect(readFileSync(join(folder, "test/conformance.test.ts"), "utf8")).toMatch(/^ {4}announce: /m);
  });

  it("no marker and no name of the template remains in a project", async () => {
    for (const kind of ["--announce", "--no-announce", "--backend"]) {
      const folder = join(root, kind);
      await run(["redis", kind, "--folder", folder]);
      for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
        if (!entry.isFile()) continue;
        const text = readFileSync(join(entry.parentPath, entry.name), "utf8");
        expect(text, entry.name).not.toMatch(/my-?registry|lookup-only|with-backend/i);
      }
    }
  });

  it("the repository of an otherwise empty folder is left as it is", async () => {
    const index = join(root, ".git/index");
    const bytes = Buffer.from([0x44, 0x49, 0x52, 0x43, 0xff, 0xfe, 0x00]);
    mkdirSync(join(root, ".git"));
    writeFileSync(index, bytes);
    expect(await run(["redis", "--folder", root])).toMatchObject({ code: 0 });
    expect(readFileSync(index)).toEqual(bytes);
  });

  it("a folder with files is left as it is", async () => {
    mkdirSync(join(root, "plugin"));
    writeFileSync(join(root, "plugin/notes.txt"), "mine");
    const { code, stderr } = await run(["redis", "--folder", join(root, "plugin")]);
    expect(stderr).toContain("is not empty: it has notes.txt");
    expect(code).toBe(1);
    expect(readdirSync(join(root, "plugin"))).toEqual(["notes.txt"]);
  });

  it("a folder without the packages is refused before anything is written", async () => {
    const folder = join(root, "plugin");
    const { code, stderr } = await run(["redis", "--folder", folder, "--packages", root]);
    expect(stderr).toContain("has no .tgz file of @rollcall/cluster");
    expect(code).toBe(1);
    expect(readdirSync(root)).toEqual([]);
  });

  it("the end of the input at a question ends the program without a project", async () => {
    const { code } = await run(["--folder", join(root, "plugin")], "redis");
    expect(code).toBe(130);
    expect(readdirSync(root)).toEqual([]);
  });

  it("unknown options and a missing name have exit code 2", async () => {
    expect(await run(["redis", "--fodler", "x"])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--fodler"),
    });
    expect(await run([])).toMatchObject({ code: 2, stderr: expect.stringContaining("give a name") });
  });
});

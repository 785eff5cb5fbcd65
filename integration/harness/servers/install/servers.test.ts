import { chmod, mkdir, readdir, readFile, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  findServer,
  REPORT_VARIABLE,
  REQUIRE_VARIABLE,
  readReport,
  WITHOUT_VARIABLE,
} from "../../../../scripts/lib/server-report.ts";
import { temporaryFolder } from "../../cleanup.ts";
import { findProgram } from "../find-program.ts";
import { unpackedPackages } from "./debian-packages.ts";
import { builtTool } from "./go-tools.ts";

async function folder(): Promise<string> {
  const made = temporaryFolder("servers-test", onTestFinished);
  return made;
}

function setEnvironment(variable: string, value: string): void {
  vi.stubEnv(variable, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

describe("the report of servers", () => {
  async function reporting() {
    const file = join(await folder(), "report");
    setEnvironment(REPORT_VARIABLE, file);
    setEnvironment(REQUIRE_VARIABLE, "");
    setEnvironment(WITHOUT_VARIABLE, "");
    return file;
  }

  const found = async () => ({ description: "1.2.3" });
  const missing = async () => {
    throw new Error("it is not installed");
  };

  it("lists available servers, and missing ones with the reason", async () => {
    const file = await reporting();
    expect(await findServer("b", found)).toEqual({ description: "1.2.3" });
    expect(await findServer("a", missing)).toBeUndefined();
    expect(readReport(file)).toEqual([
      { name: "a", skipped: "it is not installed" },
      { name: "b", real: "1.2.3" },
    ]);
  });

  it("has one line for each server, which shows if any test file was skipped", async () => {
    const file = await reporting();
    for (const find of [found, missing, found]) await findServer("a", find);
    expect(readReport(file)).toEqual([{ name: "a", skipped: "it is not installed" }]);
  });

  it("fails the tests if a required server is missing", async () => {
    await reporting();
    setEnvironment(REQUIRE_VARIABLE, "b, a");
    await expect(findServer("a", missing)).rejects.toThrow("it is not installed");
    await expect(findServer("c", missing)).resolves.toBeUndefined();
  });

  it("rejects tests that look for a server although they must not use any", async () => {
    await reporting();
    setEnvironment(WITHOUT_VARIABLE, "1");
    const find = vi.fn(found);
    await expect(findServer("a", find)).rejects.toThrow("This test may not start a. Put it in integration/");
    expect(find).not.toHaveBeenCalled();
  });

  it("is empty if no test needed a server", () => {
    expect(readReport("/nowhere/at/all")).toEqual([]);
  });
});

describe("Debian packages", () => {
  /** Fake versions of apt-get and dpkg that record their calls. */
  async function tools(aptGet: string) {
    const bin = await folder();
    const cache = await folder();
    const log = join(bin, "log");
    const script = (body: string) => `#!/bin/sh\necho "$0 $*" >> ${log}\n${body}\n`;
    await writeFile(join(bin, "apt-get"), script(aptGet));
    await writeFile(join(bin, "dpkg"), script('mkdir -p "$3/usr/bin" && echo x > "$3/usr/bin/$(basename "$2" .deb)"'));
    for (const tool of ["apt-get", "dpkg"]) await chmod(join(bin, tool), 0o755);
    setEnvironment("PATH", `${bin}:${process.env.PATH}`);
    const calls = async () => (await readFile(log, "utf8")).split("\n").filter((line) => line.includes("apt-get"));
    return { cache, calls };
  }

  it("are fetched and unpacked once", async () => {
    const { cache, calls } = await tools("touch one.deb two.deb");
    const root = await unpackedPackages("thing", ["one", "two"], cache);
    expect(await unpackedPackages("thing", ["one", "two"], cache)).toBe(root);
    expect((await readdir(join(root, "usr/bin"))).sort()).toEqual(["one", "two"]);
    expect(await calls()).toHaveLength(1);
    expect(await readdir(cache)).toEqual(["thing"]);
  });

  it("are fetched with temporary package lists if the machine has none", async () => {
    const { cache, calls } = await tools('case "$*" in *Lists*) touch one.deb;; *) exit 100;; esac');
    await unpackedPackages("thing", ["one"], cache);
    expect(await calls()).toEqual([
      expect.stringContaining("download one"),
      expect.stringContaining("update"),
      expect.stringContaining("download one"),
    ]);
  });

  it("cause an error with the reason if they cannot be fetched, and leave no files", async () => {
    const { cache } = await tools("echo 'E: no network' >&2; exit 100");
    await expect(unpackedPackages("thing", ["one"], cache)).rejects.toThrow("E: no network");
    expect(await readdir(cache)).toEqual([]);
  });

  it("cause an error if apt-get or dpkg is missing", async () => {
    const cache = await folder();
    setEnvironment("PATH", cache);
    await mkdir(join(cache, "empty"));
    await expect(unpackedPackages("thing", ["one"], cache)).rejects.toThrow("apt-get");
  });
});

/** A folder with programs that record their calls. PATH contains only this folder. */
async function programs(scripts: Readonly<Record<string, string>>) {
  const bin = await folder();
  const cache = await folder();
  const log = join(bin, "log");
  for (const [name, body] of Object.entries(scripts)) {
    await writeFile(join(bin, name), `#!/bin/sh\necho "${name} $*" >> ${log}\n${body}\n`, { mode: 0o755 });
  }
  setEnvironment("PATH", `${bin}:/usr/bin:/bin`);
  const calls = async () => (await readFile(log, "utf8")).split("\n").filter(Boolean);
  return { bin, cache, calls };
}

const GO = `case "$1" in
  env) echo go1.27.5;;
  build) while [ "$1" != -o ]; do shift; done; printf '#!/bin/sh\\necho built 1.2\\n' > "$2"; chmod +x "$2";;
esac`;
const TOOL = { name: "thing", module: "example.org/thing", version: "v1.2.0" };

describe("a program built from a Go module", () => {
  it("is built once in the requested version", async () => {
    const { cache, calls } = await programs({ go: GO });
    const path = await builtTool(TOOL, cache);
    expect(await Promise.all([builtTool(TOOL, cache), builtTool(TOOL, cache)])).toEqual([path, path]);
    const made = await calls();
    expect(made.filter((call) => call.startsWith("go get"))).toEqual(["go get example.org/thing@v1.2.0"]);
    expect(made.filter((call) => call.startsWith("go build"))).toHaveLength(1);
  });

  it("is built once for several concurrent requests", async () => {
    const { cache, calls } = await programs({ go: GO });
    await Promise.all([1, 2, 3].map(() => builtTool(TOOL, cache)));
    expect((await calls()).filter((call) => call.startsWith("go build"))).toHaveLength(1);
  });

  it.each([
    ["there is no toolchain", {}, "no go on the path"],
    ["the toolchain is too old", { go: "echo go1.22.1" }, "go1.22.1"],
    ["it does not compile", { go: 'case "$1" in env) echo go1.27.5;; *) echo broken >&2; exit 1;; esac' }, "broken"],
  ])("causes an error with the reason if %s, and leaves no files", async (_, scripts, message) => {
    const { cache } = await programs(scripts);
    await expect(builtTool(TOOL, cache)).rejects.toThrow(message);
    expect(await readdir(cache)).toEqual([]);
  });

  it("does not wait for a process that died during its build", async () => {
    const { cache } = await programs({ go: GO });
    const lock = join(cache, ".lock");
    await writeFile(lock, "");
    const longAgo = new Date(Date.now() - 3_600_000);
    await utimes(lock, longAgo, longAgo);
    expect(await builtTool(TOOL, cache)).toContain("thing-v1.2.0");
  });
});

describe("a server's program", () => {
  const sources = { program: "thing", versionArguments: ["--version"], go: TOOL };

  it("is the one on PATH, with its version", async () => {
    const { bin, cache } = await programs({ thing: "echo Thing 3.4", go: GO });
    const path = join(bin, "thing");
    expect(await findProgram(sources, { cache })).toEqual({ path, description: `Thing 3.4, ${path}` });
  });

  it("is built if the one on PATH has another version or is ignored", async () => {
    const { cache } = await programs({ thing: "echo Thing 3.4", go: GO });
    const description = expect.stringContaining("built 1.2");
    const accepts = (version: string) => !version.includes("3.4");
    expect(await findProgram({ ...sources, accepts }, { cache })).toMatchObject({ description });
    expect(await findProgram(sources, { cache, ignoreInstalled: true })).toMatchObject({ description });
  });

  it("causes an error with all reasons if no source has it", async () => {
    const { bin, cache } = await programs({
      thing: "echo Thing 3.4",
      "apt-get": "echo no network >&2; exit 1",
      go: "echo go1.20",
    });
    const debian = { packages: ["thing"], path: "usr/bin/thing" };
    const finding = findProgram({ ...sources, accepts: () => false, debian }, { cache });
    await expect(finding).rejects.toThrow(new RegExp(`${bin}/thing is another version; apt-get.*no network.*go1.20`));
  });
});

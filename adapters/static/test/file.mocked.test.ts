import { appendFile, chmod, mkdir, mkdtemp, rename, rm, symlink, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DiscoveryError, Listing } from "@rollcall/core";
import { formatEndpoint } from "@rollcall/core";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type StaticFileOptions, staticDiscovery } from "../src/index.js";

let directory: string;
let file: string;
let abort: AbortController;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "rollcall-static-"));
  file = join(directory, "nodes");
  abort = new AbortController();
});
afterEach(async () => {
  abort.abort();
  await rm(directory, { recursive: true });
});

/** Detects changes at once by events, and never by polling. */
const make = (options: Partial<StaticFileOptions> = {}) =>
  staticDiscovery({ file, settleMs: 5, pollMs: 600_000, ...options });

const places = (listing: Listing | undefined) => listing?.map(formatEndpoint).sort();

async function write(text: string): Promise<void> {
  await writeFile(file, text);
  const before = new Date(Date.now() - 60_000); // as if it had long been there
  await utimes(file, before, before);
}

describe("file contents", () => {
  it.each([
    ["lines", undefined, "a:1 # first\n\nb:2\n"],
    ["lines that begin with an IPv6 address", undefined, "[::1]:1\nb:2\n"],
    ["an array, detected by its first characters", undefined, '["a:1", {"host": "b", "port": 2}]'],
    ["an object, detected by its first characters", undefined, '{ "instances": ["a:1", "b:2"] }'],
    ["JSON, by option", "json", '["a:1", "b:2"]'],
  ] as const)("a file is read as %s", async (_, format, text) => {
    await write(text);
    const listing = await make(format ? { format } : {}).lookup();
    expect(listing).toHaveLength(2);
    expect(places(listing)).toContain("b:2");
  });

  it("a file with the extension .json is read as JSON", async () => {
    file = join(directory, "nodes.JSON");
    await write("a:1\n");
    await expect(make().lookup()).rejects.toMatchObject({ code: "MISCONFIGURED" });
  });

  it("a file may omit ports if there is a default", async () => {
    await write("a\n");
    expect(places(await make({ defaultPort: 7337 }).lookup())).toEqual(["a:7337"]);
  });

  it("a JSON file can have ids and metadata", async () => {
    const instance = { host: "a", port: 1, id: "x", metadata: { zone: "1" } };
    await write(JSON.stringify([instance]));
    expect(await make().lookup()).toEqual([instance]);
  });

  it("an empty file is an empty listing", async () => {
    await write("");
    expect(await make().lookup()).toEqual([]);
  });

  it("an empty JSON file is a failure", async () => {
    await write("");
    await expect(make({ format: "json" }).lookup()).rejects.toMatchObject({
      code: "MISCONFIGURED",
      retryable: true,
      message: expect.stringContaining(`${file} is not usable`),
    });
  });

  it.each<[string, string, BufferEncoding?]>([
    ["JSON with a byte order mark", '\uFEFF["a:1", "b:2"]'],
    ["JSON in UTF-16", '\uFEFF["a:1", "b:2"]', "utf16le"],
    ["lines with a byte order mark", "\uFEFFa:1\r\nb:2\r\n"],
    ["lines in UTF-16", "\uFEFFa:1\r\nb:2\r\n", "utf16le"],
  ])("a file may be %s, as Windows writes them", async (_, text, encoding) => {
    await writeFile(file, text, encoding);
    expect(places(await make().lookup())).toEqual(["a:1", "b:2"]);
  });

  it("a file without a valid entry is a failure", async () => {
    await write("a\nb\n");
    const message = expect.stringMatching(/nodes is not usable: all entries \(2\) are invalid; line 1: "a" is not/);
    const failure = { code: "MISCONFIGURED", retryable: true, message };
    await expect(make().lookup()).rejects.toMatchObject(failure);
    await expect(make().subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(failure);
  });

  it("an invalid entry of a file is reported with file and line", async () => {
    await write("a:1\nb\n");
    const problems: DiscoveryError[] = [];
    const listing = await make().lookup({ report: (problem) => problems.push(problem) });
    expect(places(listing)).toEqual(["a:1"]);
    expect(problems.map(({ message }) => message)).toEqual([
      expect.stringContaining(`static(${file}): line 2: "b" is not an endpoint`),
    ]);
  });
});

describe("missing files", () => {
  it("a missing file is a retryable failure", async () => {
    const failure = { code: "MISCONFIGURED", retryable: true, adapter: `static(${file})` };
    await expect(make().lookup()).rejects.toMatchObject(failure);
    await expect(make().subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(failure);
  });

  it("a missing file is read once it exists", async () => {
    const discovery = make();
    await expect(discovery.lookup()).rejects.toThrow();
    await write("a:1\n");
    expect(places(await discovery.lookup())).toEqual(["a:1"]);
  });

  it.skipIf(process.getuid?.() === 0)("is told apart from one that may not be read", async ({ skip }) => {
    skip(process.platform === "win32", "needs Unix for modes");
    await write("a:1\n");
    await chmod(file, 0);
    await expect(make().lookup()).rejects.toMatchObject({ code: "FORBIDDEN", retryable: false });
  });
});

describe("changes of a file", () => {
  /** Reads until these instances are listed, and returns every listing. */
  async function reading(options: Partial<StaticFileOptions> = {}) {
    const iterator = make(options).subscribe({ signal: abort.signal })[Symbol.asyncIterator]();
    const seen: (string[] | undefined)[] = [];
    const until = async (...expected: string[]) => {
      do seen.push(places((await iterator.next()).value));
      while (seen.at(-1)?.join() !== expected.join());
      return seen.splice(0);
    };
    await until("a:1");
    return { until, iterator };
  }

  it("a subscription detects at once that the file was replaced", async () => {
    await write("a:1\n");
    const { until } = await reading();
    await writeFile(`${file}.new`, "a:1\nb:2\n");
    await rename(`${file}.new`, file);
    expect(await until("a:1", "b:2")).toHaveLength(1);
  });

  it("a subscription detects at once that the file was overwritten", async () => {
    await write("a:1\n");
    const { until } = await reading();
    await writeFile(file, "b:2\n");
    expect(await until("b:2")).toHaveLength(1);
  });

  it("a subscription detects at once that text was appended", async () => {
    await write("a:1\n");
    const { until } = await reading();
    await appendFile(file, "b:2\n");
    expect(await until("a:1", "b:2")).toHaveLength(1);
  });

  it("a subscription lists nothing while a file is truncated and written again", async () => {
    await write("a:1\n");
    const { until } = await reading({ settleMs: 200 });
    await writeFile(file, "");
    await writeFile(file, "a:1\nb:2\n");
    expect(await until("a:1", "b:2")).toHaveLength(1);
  });

  it("a subscription detects that the file was emptied", async () => {
    await write("a:1\n");
    const { until } = await reading();
    await writeFile(file, "");
    expect(await until()).toHaveLength(1);
  });

  it("a subscription detects at once that the link of a ConfigMap was swapped", async ({ skip }) => {
    skip(process.platform === "win32", "needs Unix for symbolic links");
    for (const [version, text] of Object.entries({ "..1": "a:1\n", "..2": "b:2\n" })) {
      await mkdir(join(directory, version));
      await writeFile(join(directory, version, "nodes"), text);
    }
    await symlink("..1", join(directory, "..data"));
    await symlink("..data/nodes", file);
    const { until } = await reading();
    await symlink("..2", join(directory, "..data_tmp"));
    await rename(join(directory, "..data_tmp"), join(directory, "..data"));
    await rm(join(directory, "..1"), { recursive: true });
    expect(await until("b:2")).toHaveLength(1);
  });

  it("a subscription fails if the file was removed", async () => {
    await write("a:1\n");
    const { iterator } = await reading();
    await rm(file);
    await expect(iterator.next()).rejects.toMatchObject({ code: "MISCONFIGURED", retryable: true });
  });

  it("a subscription fails if the file is no longer JSON, instead of an empty listing", async () => {
    await write('["a:1"]');
    const { iterator } = await reading();
    await writeFile(file, '["a:1", ');
    await expect(iterator.next()).rejects.toMatchObject({ code: "MISCONFIGURED", retryable: true });
  });
});

describe("polling", () => {
  it("a change behind a link to another directory is detected by polling", async ({ skip }) => {
    skip(process.platform === "win32", "needs Unix for symbolic links");
    const elsewhere = join(directory, "elsewhere");
    await mkdir(elsewhere);
    await writeFile(join(elsewhere, "nodes"), "a:1\n");
    await symlink("elsewhere/nodes", file);
    const iterator = make({ pollMs: 20 }).subscribe({ signal: abort.signal })[Symbol.asyncIterator]();
    expect(places((await iterator.next()).value)).toEqual(["a:1"]);
    await writeFile(join(elsewhere, "nodes"), "b:2\n");
    expect(places((await iterator.next()).value)).toEqual(["b:2"]);
  });

  it("a directory that cannot be watched is reported, and the file is polled", async () => {
    await write("a:1\n");
    const problems: DiscoveryError[] = [];
    watching.fails = true;
    const request = { signal: abort.signal, report: (problem: DiscoveryError) => void problems.push(problem) };
    const iterator = make({ pollMs: 20 }).subscribe(request)[Symbol.asyncIterator]();
    await iterator.next();
    watching.fails = false;
    await writeFile(file, "b:2\n");
    expect(places((await iterator.next()).value)).toEqual(["b:2"]);
    expect(problems.map(({ message }) => message)).toEqual([
      `static(${file}): cannot watch ${directory} (ENOSPC: no inotify left); the file is read every 20 ms instead.`,
    ]);
  });
});

const watching = vi.hoisted(() => ({ fails: false }));

vi.mock("node:fs", async (original) => {
  const fs = await original<typeof import("node:fs")>();
  const watch = ((...args: Parameters<typeof fs.watch>) => {
    if (watching.fails) throw new Error("ENOSPC: no inotify left");
    return fs.watch(...args);
  }) as typeof fs.watch;
  return { ...fs, watch };
});

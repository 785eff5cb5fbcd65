import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DiscoveryError, formatEndpoint, type Listing } from "@rollcall/core";
import { expect, it, onTestFinished } from "vitest";
import { staticDiscovery } from "../src/index.js";

const group = (target: string) => `- targets: [${target}]\n`;
const places = (listing: Listing) => listing.map(formatEndpoint).join(" ");

function scene(files: Record<string, string>, pattern = "*.yml", settleMs = 5) {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-static-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const path = (name: string) => join(folder, name);
  const write = (name: string, text: string) => writeFileSync(path(name), text);
  for (const [name, text] of Object.entries(files)) write(name, text);
  const discovery = staticDiscovery({ file: path(pattern), settleMs, pollMs: 600_000 });
  onTestFinished(() => discovery[Symbol.asyncDispose]());
  const problems: string[] = [];
  const request = { report: ({ message }: DiscoveryError) => void problems.push(message) };
  const subscribe = () => {
    const listings = discovery.subscribe(request)[Symbol.asyncIterator]();
    return async () => places((await listings.next()).value);
  };
  return { path, write, problems, subscribe, lookup: async () => places(await discovery.lookup(request)) };
}

// Prometheus' discovery/file/file.go expands a pattern with Go's filepath.Glob, and keeps the targets of a file that it
// cannot read.
it.each([
  ["*.yml", "d:1 a:1 b:1"],
  ["*-[^1].yml", "b:1"],
  ["*s-?.*l", "a:1 b:1 c:1"],
  ["*.json", ""],
])("the pattern %s lists %j", async (pattern, listed) => {
  const files = { "s-1.yml": "a:1", "s-2.yml": "b:1", "s-3.yaml": "c:1", ".hidden.yml": "d:1", "s-1.yml~": "e:1" };
  const { lookup, path } = scene(
    Object.fromEntries(Object.entries(files).map(([name, at]) => [name, group(at)])),
    pattern,
  );
  mkdirSync(path("folder.yml"));
  expect(await lookup()).toBe(listed);
});

it("a subscription follows files that come, change and go", async () => {
  const { path, subscribe, write, problems } = scene({});
  const next = subscribe();
  expect(await next()).toBe("");
  write("a.yml", group("a:1"));
  expect(await next()).toBe("a:1");
  write("b.yml", group("b:1"));
  expect(await next()).toBe("a:1 b:1");
  write("a.yml", group("a:2"));
  expect(await next()).toBe("a:2 b:1");
  rmSync(path("a.yml"));
  expect([await next(), problems]).toEqual(["b:1", []]);
});

it("a file that is missing for a moment keeps its instances", async () => {
  const { path, subscribe, write } = scene({ "a.yml": group("a:1") }, "*.yml", 100);
  const next = subscribe();
  await next();
  renameSync(path("a.yml"), path("a.yml~"));
  setTimeout(() => write("a.yml", group("a:2")), 200);
  expect(await next()).toBe("a:2");
});

it("a file that breaks keeps its instances and is reported once, while the others are followed", async () => {
  const { lookup, problems, subscribe, write } = scene({ "a.yml": group("a:1"), "b.yml": group("b:1") });
  const next = subscribe();
  await next();
  write("a.yml", "- targets: [a:2\n");
  await expect.poll(() => problems).toEqual([expect.stringContaining("a.yml is not usable")]);
  write("b.yml", group("b:2"));
  expect([await next(), problems.length]).toEqual(["a:1 b:2", 1]);
  expect([await lookup(), problems.length]).toEqual(["a:1 b:2", 2]);
});

it("a file that was never readable is reported, and is a failure if nothing else is listed", async () => {
  const { lookup, problems, write } = scene({ "a.yml": "- targets: [a:1\n", "b.yml": group("b:1") });
  expect([await lookup(), problems]).toEqual(["b:1", [expect.stringContaining("a.yml is not usable")]]);
  write("b.yml", "[]\n");
  await expect(lookup()).rejects.toMatchObject({ code: "MISCONFIGURED", retryable: true });
});

it("a file that was removed does not get its old instances back when it returns broken", async () => {
  const { lookup, path, write } = scene({ "a.yml": group("a:1"), "b.yml": group("b:1") }, "*.yml", 1);
  expect(await lookup()).toBe("a:1 b:1");
  rmSync(path("a.yml"));
  expect(await lookup()).toBe("b:1");
  write("a.yml", "- targets: [a:2\n");
  expect(await lookup()).toBe("b:1");
});

it("a file that cannot be read is reported once, while the others are followed", async ({ skip }) => {
  skip(process.platform === "win32", "needs Unix for symbolic links");
  const { path, problems, subscribe, write } = scene({ "b.yml": group("b:1") });
  symlinkSync("nowhere", path("a.yml"));
  const next = subscribe();
  expect(await next()).toBe("b:1");
  write("b.new", group("b:2"));
  renameSync(path("b.new"), path("b.yml"));
  expect([await next(), problems]).toEqual(["b:2", [expect.stringContaining("a.yml does not exist")]]);
});

it("a dot or a plus in a pattern stands for itself, and the pattern has to match the whole name", async () => {
  const files = { "a+1.yml": "a:1\n", "aa1.yml": "b:1\n", "a+1-yml": "c:1\n", "xa+1.yml": "d:1\n" };
  expect(await scene(files, "a+*.yml").lookup()).toBe("a:1");
});

it("an invalid target is reported with its file", async () => {
  const { lookup, problems } = scene({ "a.yml": group("a:1, b") });
  expect([await lookup(), problems]).toEqual(["a:1", [expect.stringContaining("a.yml")]]);
});

it("the report of an invalid target keeps its code and its adapter", async () => {
  const file = scene({ "a.yml": group("a:1, b") }).path("*.yml");
  const problems: DiscoveryError[] = [];
  await staticDiscovery({ file, settleMs: 1 }).lookup({ report: (problem) => problems.push(problem) });
  expect(problems).toMatchObject([{ code: "MALFORMED_RECORD", adapter: `static(${file})`, cause: expect.any(Error) }]);
});

it("a missing directory is a retryable failure, and not an empty listing", async ({ skip }) => {
  skip(process.platform === "win32", "needs Unix for removing a directory that is watched");
  const { lookup, path, subscribe } = scene({ "a.yml": group("a:1") });
  const next = subscribe();
  await next();
  rmSync(path(""), { recursive: true });
  const failure = { code: "MISCONFIGURED", retryable: true, message: expect.stringContaining("does not exist") };
  await expect(next()).rejects.toMatchObject(failure);
  await expect(lookup()).rejects.toMatchObject(failure);
});

it.each(["targets/*/nodes.yml", "targets/*[z-a].yml"])("the pattern %s is refused", (file) => {
  expect(() => staticDiscovery({ file })).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
});

import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DiscoveryError, formatEndpoint } from "@rollcall/core";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { type ExecDiscoveryOptions, execDiscovery } from "../src/index.js";

type Options = Partial<ExecDiscoveryOptions>;

const script = (text: string, options: Options = {}) =>
  execDiscovery({ command: ["sh", "-c", text], defaultPort: 7337, timeoutMs: 60_000, ...options });
const printing = (output: string, options: Options = {}) =>
  script("", { command: ["printf", "%s", output], ...options });
const failure = (discovery: ReturnType<typeof script>) =>
  discovery.lookup().then(String, (error: unknown) => error) as Promise<DiscoveryError>;

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "rollcall-exec-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

beforeEach(({ skip }) => skip(process.platform === "win32", "needs Unix for sh and printf"));

it.each([
  ["10.0.0.7 10.0.0.8\n", "10.0.0.7:7337 10.0.0.8:7337"],
  [
    "\uFEFF10.0.0.7:1\r\n\r\nfd00::9\t[fd00::a]:2;node-3:3,usage.example\r\n",
    "10.0.0.7:1 [fd00::9]:7337 [fd00::a]:2 node-3:3 usage.example:7337",
  ],
  ['"10.0.0.7"\n\u001b[32m10.0.0.8\u001b[0m', "10.0.0.7:7337 10.0.0.8:7337"],
  ['[\n "node-1", {"host":"10.0.0.8","port":1}, {"targets":["10.0.0.9"]}]', "node-1:7337 10.0.0.8:1 10.0.0.9:7337"],
  ["\n", ""],
  ['[["10.0.0.7"], [], ["10.0.0.8"]]', "10.0.0.7:7337 10.0.0.8:7337"],
  ['[\n  null, [["i-0a", "10.0.0.7"]]]', "10.0.0.7:7337"],
  ["[]", ""],
  ['{ "instances": ["10.0.0.7", { "host": "b", "port": 1 }] }', "10.0.0.7:7337 b:1"],
  // Prometheus decodes a group with Go's encoding/json: both fields are optional, and their case does not count.
  ['[{"labels":{"zone":"a"}}]', ""],
  ['[{"Targets":["10.0.0.7"],"Labels":{"zone":"a"}}]', "10.0.0.7:7337"],
])("the output %j lists %j", async (output, listed) => {
  expect((await printing(output).lookup()).map(formatEndpoint).join(" ")).toBe(listed);
});

it.each(["No servers found.", "IPV4\n10.0.0.7", "10.0.0.7 None", '{"error":"denied"}', '["10.0.0.7"', "[null]"])(
  "the output %j is neither a listing nor an empty one",
  async (output) => expect(await failure(printing(output))).toMatchObject({ code: "INVALID_RESPONSE" }),
);

it("the output null is Go's empty list with the format json, and otherwise may be a field that jq misses", async () => {
  expect(await printing("null\n", { format: "json" }).lookup()).toEqual([]);
  expect((await failure(printing("null\n"))).message).toContain('set format to "json"');
});

it.each([
  ["10.0.0.7\tt3.micro\n10.0.0.8\tt3.large\n", "looks like a table"],
  ["10.0.0.7\tt3.micro\n", "looks like a table"],
  ["a.example,t3.micro\nb.example,t3.large\n", "looks like a table"],
  ["10.0.0.7\t192.0.2.7\n10.0.0.8\t192.0.2.8\n", "looks like a table"],
  ['[{ "host": "a", "Port": 7400 }]', "Did you mean port?"],
])("the output %j, which may be misread, is reported", async (output, message) => {
  const problems: string[] = [];
  await printing(output).lookup({ report: (problem) => problems.push(problem.message) });
  expect(problems).toEqual([expect.stringContaining(message)]);
});

it.each(["10.0.0.7\t10.0.0.8\n", "10.0.0.7 a.example\n", "a:1 b:1\nc:1 d:1\n", "10.0.0.7\na.example\n"])(
  "the output %j is not reported as a table",
  async (output) => {
    const problems: unknown[] = [];
    await printing(output).lookup({ report: (problem) => problems.push(problem) });
    expect(problems).toEqual([]);
  },
);

it("no shell reads the arguments", async () => {
  const argument = "$(echo 東京); 'a b' * > x";
  const parse = (output: string) => [{ host: "10.0.0.7", port: 1, id: output }];
  expect(await printing(argument, { parse }).lookup()).toMatchObject([{ id: argument }]);
});

it("the program gets env and cwd, and no input", async () => {
  const cwd = folder();
  writeFileSync(join(cwd, "nodes"), "10.0.0.7\n");
  const listing = await script('cat - nodes; echo "$MORE$HOME"', {
    cwd,
    env: { MORE: "a:1", HOME: undefined },
  }).lookup();
  expect(listing.map(formatEndpoint)).toEqual(["10.0.0.7:7337", "a:1"]);
});

it("much error output neither blocks the program nor fails the lookup", async () => {
  expect(await script("yes warning | head -c 20000000 >&2; echo 10.0.0.7").lookup()).toHaveLength(1);
});

it("what a process in the background prints after the program has ended is listed", async () => {
  expect(await script("(sleep 0.5; echo 10.0.0.8) & echo 10.0.0.7").lookup()).toHaveLength(2);
});

// `main` in cmd/discover/main.go of go-discover prints its usage to stdout, and exits with 0.
it.each<[string, Options, string, string]>([
  ["echo 'Usage: discover addrs key=val key=val ...'", {}, "MISCONFIGURED", "printed its usage"],
  ["echo 'Usage: list 10.0.0.1:1'", { parse: (output) => output.match(/\S+:1/g) ?? [] }, "MISCONFIGURED", "its usage"],
  ["echo 'Usage of list:' >&2", {}, "MISCONFIGURED", "printed its usage"],
  ["echo 'usage: list [-q]' >&2; exit 2", {}, "MISCONFIGURED", "list [-q]"],
  ["echo 10.0.0.7; echo 'token expired' >&2; exit 3", {}, "UNAVAILABLE", 'code 3. It printed "token expired"'],
  ["echo 10.0.0.7; kill -9 $$", {}, "UNAVAILABLE", "ended by SIGKILL"],
  ["echo '{}'", { parse: (output) => JSON.parse(output).Peer }, "INVALID_RESPONSE", "parse gave no list"],
  ["true", { format: "json" }, "INVALID_RESPONSE", "The output is nothing"],
  ["echo 10.0.0.7", { defaultPort: undefined }, "INVALID_RESPONSE", "port"],
  ["", { command: ["rollcall-no-such-program"] }, "MISCONFIGURED", "Install it"],
  ["", { command: ["discover -q addrs"] }, "MISCONFIGURED", "an element of its own"],
  ["true", { cwd: "/rollcall-no-such-folder" }, "MISCONFIGURED", "cwd"],
  ["", { command: [import.meta.filename] }, "FORBIDDEN", "not executable"],
])("a program that fails gives a coded error (case %#: %s)", async (text, options, code, message) => {
  expect(await failure(script(text, options))).toMatchObject({ code, message: expect.stringContaining(message) });
});

it("an error has no secret that the program repeats", async () => {
  const command = ["sh", "-c", 'echo "$@" "$HCLOUD_TOKEN" >&2; exit 1', "", "api_key=sesame-1", "--token", "sesame-2"];
  const { message } = await failure(script("", { command, env: { HCLOUD_TOKEN: "sesame-3" } }));
  expect(message).toContain("api_key=*** --token *** ***");
});

it.each([
  { what: "spaces in a variable", env: { PASSWORD: "correct horse battery" }, args: [], shown: "***" },
  { what: "a short first word", env: { PASSWORD: "my 合言葉 secret" }, args: [], shown: "***" },
  { what: "a scheme that is not printed", env: { TOKEN: "Bearer sesame-1" }, args: ["sesame-1"], shown: "***" },
  { what: "a quotation mark", args: ["--password=it's-sesame"], shown: "--password=***" },
  { what: "spaces in the next argument", args: ["--password", "open sesame now"], shown: "--password ***" },
  {
    what: "a flag with a similar name before it",
    args: ["--use-key", "--token", "sesame-1"],
    shown: "--use-key *** ***",
  },
  { what: "another secret as its start", args: ["key=sesame", "token=sesame-2"], shown: "key=*** token=***" },
])("an error hides the whole of a secret with $what", async ({ args, env, shown }) => {
  const command = ["sh", "-c", 'echo "$@" "$PASSWORD" >&2; exit 1', "", ...args];
  const { message } = await failure(script("", { command, env: { PASSWORD: "", ...env } }));
  expect(message).toContain(`It printed "${shown}".`);
});

it.each([
  { what: "a variable", env: { PASSWORD: "x7Kq2" }, args: [], shown: "***" },
  { what: "an argument", args: ["--api-key=x7K"], shown: "--api-key=***" },
  { what: "the next argument", args: ["--token", "x.(2"], shown: "--token ***" },
  { what: "a header", args: ["Authorization: Bearer x7Kq"], shown: "Authorization: Bearer ***" },
  { what: "a variable, but not inside a word", env: { PASSWORD: "port" }, args: ["export"], shown: "export ***" },
])("an error hides a short secret in $what", async ({ args, env, shown }) => {
  const command = ["sh", "-c", 'echo "$@" $PASSWORD >&2; exit 1', "", ...args];
  const { message } = await failure(script("", { command, env: { PASSWORD: "", ...env } }));
  expect(message).toContain(`It printed "${shown}".`);
});

it("an error keeps its numbers and words beside short values whose names only look secret", async () => {
  const said = "cannot reach 10.0.0.1 in the local zone: verify is false for the tag Name";
  const env = { KEYTIMEOUT: "1", TOKENIZERS_PARALLELISM: "false", USE_TOKEN: "false", PROXY_BYPASS: "local" };
  const command = ["sh", "-c", `echo '${said}' >&2; exit 1`, "", "--filters", "Key=Name"];
  expect((await failure(script("", { command, env }))).message).toContain(said);
});

describe("no process is left behind", () => {
  /** Starts a process that ignores SIGTERM, and notes its id. */
  const CHILD = "trap '' TERM; sleep 600 >/dev/null & echo $! > new; mv new pid;";
  const expectEnded = async (cwd: string) => {
    const pid = readFileSync(join(cwd, "pid"), "utf8").trim();
    const state = () => spawnSync("ps", ["-o", "stat=", "-p", pid], { encoding: "utf8" }).stdout.trim();
    await expect.poll(state, { timeout: 30_000 }).toMatch(/^(Z.*)?$/);
  };
  const started = (cwd: string) => expect.poll(() => existsSync(join(cwd, "pid")), { timeout: 30_000 }).toBe(true);

  it("by a program that hangs, and the error has what it said", async () => {
    const cwd = folder();
    const timers: (() => void)[] = [];
    const clock = {
      now: () => 0,
      schedule: (ms: number, ring: () => void) => ({ cancel() {}, _: ms === 5 && timers.push(ring) }),
    };
    const failed = failure(script(`echo 'Log in first' >&2; ${CHILD} wait`, { cwd, clock, timeoutMs: 5 }));
    await started(cwd);
    await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
    for (const ring of timers) ring();
    expect(await failed).toMatchObject({ code: "TIMED_OUT", message: expect.stringContaining("Log in first") });
    await expectEnded(cwd);
  });

  it("by a program that prints without end", async () => {
    const cwd = folder();
    expect((await failure(script(`${CHILD} yes 10.0.0.7`, { cwd }))).message).toContain("more than maxBytes");
    await expectEnded(cwd);
  });

  it("by a program that succeeds while its child keeps the error output open", async () => {
    const cwd = folder();
    expect(await script(`${CHILD} echo 10.0.0.7`, { cwd }).lookup()).toHaveLength(1);
    await expectEnded(cwd);
  });

  it("by a discovery that is disposed", async () => {
    const cwd = folder();
    const discovery = script(`${CHILD} wait`, { cwd });
    const failed = failure(discovery);
    await started(cwd);
    await discovery[Symbol.asyncDispose]();
    expect((await failed).code).toBe("DISPOSED");
    await expectEnded(cwd);
  });

  it("by a process that exits", async () => {
    const cwd = folder();
    const before = process.listeners("exit");
    const failed = failure(script(`${CHILD} wait`, { cwd }));
    await started(cwd);
    for (const listener of process.listeners("exit")) if (!before.includes(listener)) listener(0);
    await expectEnded(cwd);
    await failed;
    expect(process.listeners("exit")).toEqual(before);
  });
});

it.each<[object, string]>([
  [{}, "command must be an array"],
  [{ command: "discover addrs token=sesame" }, "command must be an array"],
  [{ command: ["discover", undefined] }, "command must be an array"],
  [{ command: ["discover"], env: { PORT: 1 } }, "env must be"],
  [{ command: ["discover"], args: [] }, "args"],
])("the options %j are refused", (options, message) => {
  const refusal = { code: "INVALID_OPTION", message: expect.stringContaining(message) };
  expect(() => execDiscovery(options as ExecDiscoveryOptions)).toThrow(expect.objectContaining(refusal));
  expect(() => execDiscovery(options as ExecDiscoveryOptions)).not.toThrow("sesame");
});

it("an output that has not changed is not parsed again", async () => {
  const cwd = folder();
  const discovery = script("cat nodes", { cwd });
  using parse = vi.spyOn(JSON, "parse");
  for (const host of ["a", "a", "b"]) {
    writeFileSync(join(cwd, "nodes"), `["${host}:1"]`);
    expect(await discovery.lookup()).toEqual([{ host, port: 1 }]);
  }
  expect(parse.mock.calls.filter(([text]) => text === '["a:1"]')).toHaveLength(1);
});

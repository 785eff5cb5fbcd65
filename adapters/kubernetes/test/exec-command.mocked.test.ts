import { execFile } from "node:child_process";
import { resolve } from "node:path";
import { expect, it, vi } from "vitest";
import { type ExecConfig, ExecCredentials } from "../src/credentials/exec-credentials.js";

vi.mock("node:child_process", () => ({ execFile: vi.fn() }));

const apiVersion = "client.authentication.k8s.io/v1beta1";
const EXEC = { apiVersion, command: "login" };
type Outcome = readonly [error: object | null, stdout: string, stderr?: string];
const printing = (status: object | undefined, version = apiVersion): Outcome => [
  null,
  JSON.stringify({ apiVersion: version, status }),
];

/** Commands that end with these outcomes, one after the other. */
function open(...outcomes: Outcome[]) {
  const runs: { program: string; args: string[]; options: { env: Record<string, string> } }[] = [];
  const endInput = vi.fn();
  const run = (program: string, args: string[], options: never, done: (...outcome: Outcome) => void) => {
    const outcome = outcomes[runs.push({ program, args, options }) - 1] as Outcome;
    queueMicrotask(() => done(...outcome));
    return { stdin: { end: endInput } };
  };
  vi.mocked(execFile).mockImplementation(run as never);
  const credentials = new ExecCredentials();
  const get = (more: ExecConfig = {}) => credentials.get({ ...EXEC, ...more }, "/kube", { server: "a" });
  return { credentials, endInput, get, runs };
}

it.each([
  ["login", "login"],
  ["bin/login", resolve("/kube/bin/login")],
])("the command %s runs as %s, with limits, without input and without the cluster", async (command, program) => {
  const status = { clientCertificateData: "cert", clientKeyData: "key" };
  const { endInput, get, runs } = open(printing(status));
  expect(await get({ command })).toEqual(status);
  const options = { timeout: 30_000, killSignal: "SIGKILL", maxBuffer: 1_000_000, windowsHide: true };
  expect(runs).toMatchObject([{ program, args: [], options }]);
  const info = JSON.parse(runs[0]?.options.env.KUBERNETES_EXEC_INFO ?? "");
  expect(info).toEqual({ apiVersion, kind: "ExecCredential", spec: { interactive: false } });
  expect(endInput).toHaveBeenCalledOnce();
});

it("callers share one run, and the command runs again after a failure or a change, but not after the end", async () => {
  const { credentials, get, runs } = open([{ code: 1 }, "", ""], printing({ token: "a" }), printing({ token: "b" }));
  await expect(get()).rejects.toThrow(/failed \(1\)$/);
  expect([...(await Promise.all([get(), get()])), await get()]).toEqual(Array(3).fill({ token: "a" }));
  expect(await get({ args: ["other"] })).toEqual({ token: "b" });
  credentials.close();
  await expect(get()).rejects.toThrow();
  expect(runs).toHaveLength(3);
});

const failing = (stderr: string): Outcome => [{ code: 1 }, "", stderr];
const words = (count: number) => "abc ".repeat(count);

it.each<[string, Outcome, ExecConfig, RegExp]>([
  [
    "prints another version",
    printing({ token: "a" }, "v2"),
    {},
    /"login" did not print an ExecCredential of .*v1beta1/,
  ],
  ["prints no status", printing(undefined), {}, /did not print/],
  ["prints only a key", printing({ clientKeyData: "key" }), {}, /did not print/],
  ["is missing", [{ code: "ENOENT" }, ""], {}, /not found\. Install it, or correct PATH$/],
  ["has a blank hint", [{ code: "ENOENT" }, ""], { installHint: " \n" }, /correct PATH$/],
  ["takes too long", [{ killed: true }, "", " waiting\n\nstill "], {}, /within 30 s: waiting still$/],
  ["looks like a secret", failing(""), { command: "me:sesame@host" }, /^the command of exec failed/],
  [
    "prints labelled secrets",
    failing("password:  a Bearer  b x: Basic  c api_key_id=d"),
    {},
    /password: \(hidden\) Bearer \(hidden\) x: Basic \(hidden\) \S*\(hidden\)$/,
  ],
  ["prints the start of a key", failing("a -----BEGIN KEY-----\nb c"), {}, /: a \(hidden\)$/],
  ["prints a very long word", failing(`a ${"x".repeat(500)} b`), {}, /: a \(hidden\) b$/],
  ["prints 800 characters", failing(`${words(199)}abcd`), {}, /: (abc ){199}abcd$/],
  ["prints more", failing(`${words(200)}z`), {}, /: (abc ){100} … bc (abc ){99}z$/],
])("the error of a command that %s says so, without secrets", async (_, outcome, exec, message) => {
  await expect(open(outcome).get(exec)).rejects.toThrow(message);
});

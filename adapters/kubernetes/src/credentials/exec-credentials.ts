import { type ExecFileException, execFile } from "node:child_process";
import { resolve } from "node:path";
import { hideSecrets, looksSecret } from "@rollcall/core/adapter";
import { parseJson } from "../resources/kubernetes-objects.js";

const HIDDEN = "(hidden)";
/** Characters that are quoted from each end of a long output. Tools name the cause first or last. */
const END_LENGTH = 400;
/** An argument or variable that is named like a secret, and its value, which can itself be such a name. */
const GIVEN = /^(?:-[\w-]*(?:secret|password|token|key)[=\n]|\w*(?:secret|password|token|key)=)(?=(.+))/gim;
const PEM = /-----BEGIN.*?(-----END[^-]*-----|$)/gs;
/** A value after its label. `token: …` is more often the start of a cause. */
const LABELLED =
  /((?:secret|password|token|key)\w{0,500}(?:=|": *)|(?:secret|password): +|bearer +|: basic +)("[^"]*"|\S+)/gi;
/** A key whose slashes or dashes keep `looksSecret` from recognising it. */
const KEY = /^(?=.*[A-Z])(?=.*\d)\w[\w/+=~.-]{30}/;

/** The field `exec` of a kubeconfig's user: a command that prints credentials. */
export interface ExecConfig {
  readonly apiVersion?: string;
  readonly command?: string;
  readonly args?: readonly string[] | null;
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null;
  readonly installHint?: string;
  readonly provideClusterInfo?: boolean;
  readonly interactiveMode?: string;
}

export interface ExecStatus {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

const VERSIONS = ["client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"];
/** Time that a command has, in milliseconds. */
export const EXEC_TIMEOUT_MS = 30_000;
const MOST_BYTES = 1_000_000;

/**
 * Runs credential commands as kubectl does ("client-go credential plugins" in "Authenticating"). Their credentials are
 * used until they expire or the server rejects them.
 */
export class ExecCredentials {
  /** The latest credentials, and what they were made from. */
  #known: { readonly key: string; readonly status: Promise<ExecStatus>; expiresAt: number } | undefined;
  readonly #life = new AbortController();

  /**
   * @param folder base of a relative command
   * @param cluster is given to commands that ask for it
   * @throws Error that says what to do
   */
  async get(exec: ExecConfig, folder: string, cluster: object): Promise<ExecStatus> {
    const key = JSON.stringify([exec, folder, cluster]);
    if (this.#known?.key === key && Date.now() < this.#known.expiresAt) return this.#known.status;
    const entry = { key, status: run(exec, folder, cluster, this.#life.signal), expiresAt: Number.POSITIVE_INFINITY };
    this.#known = entry;
    try {
      const status = await entry.status;
      // Without a time, they are valid until the server rejects them.
      entry.expiresAt = Date.parse(status.expirationTimestamp ?? "") || Number.POSITIVE_INFINITY;
      return status;
    } catch (error) {
      if (this.#known === entry) this.#known = undefined;
      throw error;
    }
  }

  /** The server has rejected the credentials. */
  forget(): void {
    this.#known = undefined;
  }

  /** Kills a command that is running. No other one starts. */
  close(): void {
    this.#life.abort();
  }
}

async function run(exec: ExecConfig, folder: string, cluster: object, signal: AbortSignal): Promise<ExecStatus> {
  signal.throwIfAborted();
  const { apiVersion = "", command = "", args, env, interactiveMode, provideClusterInfo } = exec;
  const named = looksSecret(command) ? "the command of exec" : `the command ${JSON.stringify(command)}`;
  if (!VERSIONS.includes(apiVersion)) throw new Error(`exec has the apiVersion ${apiVersion}; use ${VERSIONS[0]}`);
  if (interactiveMode === "Always") throw new Error(`${named} needs a terminal; use a token or a client certificate`);
  const spec = { interactive: false, ...(provideClusterInfo && { cluster }) };
  const variables = {
    ...process.env,
    ...Object.fromEntries((env ?? []).map(({ name, value }) => [name, value])),
    KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: "ExecCredential", spec }),
  };
  // A name without a slash is looked up in PATH.
  const program = /[\\/]/.test(command) ? resolve(folder, command) : command;
  const printed = await new Promise<string>((done, fail) => {
    const limits = {
      timeout: EXEC_TIMEOUT_MS,
      killSignal: "SIGKILL",
      signal,
      maxBuffer: MOST_BYTES,
      windowsHide: true,
    } as const;
    const child = execFile(program, [...(args ?? [])], { ...limits, env: variables }, (error, stdout, stderr) => {
      if (error === null) return done(stdout);
      // An abort sends SIGTERM, which the command may ignore.
      if (child.pid) child.kill("SIGKILL");
      fail(new Error(`${named} ${failure(error, stderr, exec)}`));
    });
    child.stdin?.end();
  });
  const answer = parseJson(printed) as { readonly apiVersion?: string; readonly status?: ExecStatus } | undefined;
  const status = answer?.status;
  if (answer?.apiVersion !== apiVersion || (!status?.token && !status?.clientCertificateData)) {
    throw new Error(`${named} did not print an ExecCredential of ${apiVersion} with a token or certificate`);
  }
  return status;
}

function failure(error: ExecFileException, stderr: string, exec: ExecConfig): string {
  if (error.code === "ENOENT") return `was not found. ${exec.installHint?.trim() || "Install it, or correct PATH"}`;
  // The error's own message has the arguments, which may be secrets.
  const what = error.killed
    ? `did not end within ${EXEC_TIMEOUT_MS / 1000} s`
    : `failed (${error.code ?? error.signal})`;
  const given = [...(exec.args ?? []), ...(exec.env ?? []).map(({ name, value }) => `${name}=${value}`)];
  const printed = quoteOutput(stderr, given);
  return printed ? `${what}: ${printed}` : what;
}

/**
 * What a credential command has printed, in one line and without the words that may be secrets.
 *
 * @param given its arguments, and its variables as `name=value`
 */
function quoteOutput(output: string, given: readonly string[]): string {
  const values = Array.from(given.join("\n").matchAll(GIVEN), ([, value = ""]) => value);
  const text = hideSecrets(output.replace(PEM, HIDDEN), values, HIDDEN);
  // The patterns would take too long for a very long word.
  const words = text
    .replace(/\S{500,}/g, HIDDEN)
    .replace(LABELLED, `$1${HIDDEN}`)
    .trim()
    .split(/\s+/);
  const line = words.map((word) => (looksSecret(word) || KEY.test(word) ? HIDDEN : word)).join(" ");
  return line.length > 2 * END_LENGTH ? `${line.slice(0, END_LENGTH)} … ${line.slice(-END_LENGTH)}` : line;
}

import { basename } from "node:path";
import { stripVTControlCharacters } from "node:util";
import {
  type DefinedDiscovery,
  DiscoveryError,
  type DiscoveryErrorCode,
  defineDiscovery,
  type InstanceLike,
  type SessionRequest,
} from "@rollcall/core";
import { decodeText, describeThrown, entriesOf, ListBudget, ListCache, spellingCheck } from "@rollcall/core/adapter";
import { type CompleteOptions, type ExecDiscoveryOptions, readExecOptions } from "./options.js";
import { parseOutput, USAGE } from "./output.js";
import { run } from "./run.js";
import { secretHider } from "./secrets.js";

/** Time for the end of a killed program, and for `parse`, in milliseconds. */
const AFTER_RUN_MS = 3_000;
/** Maximum length of the output in a message, in characters. */
const EXCERPT = 400;

/**
 * Runs a program at intervals, without a shell, and lists what it prints. It cannot announce.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option
 */
export function execDiscovery(given: ExecDiscoveryOptions): DefinedDiscovery {
  const options = readExecOptions(given);
  const { clock, command, cwd, defaultPort, pollMs, random, timeoutMs } = options;
  // Without the arguments, which can be secret.
  const [program = ""] = command;
  const shortName = basename(program.split(/\s-|\s\w+=/)[0] ?? "");
  const name = `exec(${shortName})`;
  const lists = new ListCache();
  return defineDiscovery({
    name,
    pollMs,
    timeoutMs: timeoutMs + AFTER_RUN_MS,
    ...(defaultPort && { defaultPort }),
    ...(clock && { clock }),
    ...(random && { random }),
    describeQuery() {
      // A program with a space in it can be a whole command line.
      const shown = /\s/.test(program) ? shortName : program;
      const hidden = command.length > 1 ? " (its arguments are not shown)" : "";
      const folder = cwd === undefined ? "" : ` in the directory ${cwd}`;
      return `the program ${shown}${hidden}${folder} for a list of nodes${defaultPort ? `, with the default port ${defaultPort}` : ""}`;
    },
    lookup: (request) => list(name, options, lists, request),
  });
}

async function list(
  name: string,
  options: CompleteOptions,
  lists: ListCache,
  { signal, report }: SessionRequest,
): Promise<readonly InstanceLike[]> {
  const { command, cwd, defaultPort, env, maxBytes, parse, timeoutMs } = options;
  const hide = secretHider(command, { ...process.env, ...env });
  const fail = (code: DiscoveryErrorCode, what: string) =>
    new DiscoveryError(code, `${name}: ${hide(what)}`, { adapter: name });
  const quote = (text: string, part: "start" | "end") => {
    const line = hide(stripVTControlCharacters(text)).replaceAll(/\s+/g, " ").trim();
    return line === "" ? "nothing" : JSON.stringify(part === "start" ? line.slice(0, EXCERPT) : line.slice(-EXCERPT));
  };

  const { outcome, status, stderr, stdout } = await run(options, signal).catch(({ code }: NodeJS.ErrnoException) => {
    if (code === "EACCES" || code === "EPERM") throw fail("FORBIDDEN", "the program is not executable for this user.");
    if (!["ENOENT", "ENOTDIR", "ENOEXEC", "EINVAL"].includes(String(code))) {
      throw fail("UNAVAILABLE", `the program cannot be started (${code}).`);
    }
    const advice = /\s/.test(command[0] ?? "")
      ? "Give each argument an element of its own in command."
      : `Install it, or give its whole path. Check the first line of a script${cwd === undefined ? "" : ", and cwd"}.`;
    throw fail("MISCONFIGURED", `the program was not found (${code}). ${advice}`);
  });
  const output = stripVTControlCharacters(decodeText(stdout));
  const printed = () => `It printed ${quote(stderr.trim() || output.slice(-10 * EXCERPT), "end")}.`;
  const usage = [output, stderr].find((text) => USAGE.test(text))?.slice(0, 10 * EXCERPT);
  const misused = (text: string) =>
    fail("MISCONFIGURED", `the program printed its usage. Correct the arguments in command: ${quote(text, "start")}`);
  if (outcome === "too-large") throw fail("INVALID_RESPONSE", `the program printed more than maxBytes (${maxBytes}).`);
  if (outcome === "late") {
    const what = status === 0 ? "a process that the program started kept its output open" : "the program did not end";
    throw fail("TIMED_OUT", `${what} within timeoutMs (${timeoutMs}), and was killed. ${printed()}`);
  }
  if (outcome !== "exited") {
    if (usage !== undefined) throw misused(usage);
    const how = typeof status === "number" ? `exited with code ${status}` : `was ended by ${status}`;
    throw fail("UNAVAILABLE", `the program ${how}. ${printed()}`);
  }
  // Refuse a usage text before parsing it. `parse` would find no addresses there, or those of the examples.
  if (USAGE.test(output)) throw misused(output.slice(0, 10 * EXCERPT));

  const budget = new ListBudget(maxBytes);
  const read = async () => {
    const listed = parse === undefined ? parseOutput(output, options, budget) : await parse(output);
    return entriesOf(listed, defaultPort, spellingCheck(name, report), budget);
  };
  let instances: readonly InstanceLike[];
  try {
    // The function `parse` can return another list for the same output.
    instances = await (parse ? read() : lists.read([stdout], report, read));
  } catch (error) {
    if (budget.refusal) throw fail("INVALID_RESPONSE", budget.refusal.message);
    if (usage !== undefined) throw misused(usage);
    const why = describeThrown(error).replace(/\.$/, "");
    const what = parse === undefined ? `the output cannot be read without parse` : "the function parse gave no list";
    // JSON that the function has understood can contain secrets, such as Tailscale's link for logging in.
    const isUnderstood = parse !== undefined && !(error instanceof SyntaxError) && /^\s*[{[]/.test(output);
    const shown = isUnderstood ? "" : ` The output is ${quote(output.slice(0, 10 * EXCERPT), "start")}.`;
    throw fail("INVALID_RESPONSE", `${what}: ${why}.${shown}`);
  }
  if (instances.length === 0 && usage !== undefined) throw misused(usage);
  return instances;
}

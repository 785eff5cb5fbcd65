import { once } from "node:events";
import { createInterface } from "node:readline";
import { type OptionValues, UsageError } from "../command-line/command.js";
import { printable, wrap } from "../terminal/text.js";
import { READ_TOKEN_VARIABLE } from "./live-options.js";
import type { LiveSession } from "./live-session.js";

/** @param why as part of a sentence. @throws UsageError */
export function requireToken({ options }: LiveSession, why = "this changes the cluster"): void {
  const advice = `${why}, so it needs the token: --token-file FILE, or ROLLCALL_TOKEN`;
  if (options.token === undefined) throw new UsageError(advice);
  if (options.token.from === READ_TOKEN_VARIABLE)
    throw new UsageError(`${advice}. ${READ_TOKEN_VARIABLE} only reads reports`);
}

/** Says what will happen, and asks whether to go on. @throws UsageError if there is no terminal to ask */
export async function agreed(session: LiveSession, yes: OptionValues[string], what: string): Promise<boolean> {
  if (yes === true) return true;
  const { columns, signal, terminal } = session;
  const { stderr, stdin } = terminal;
  if (!stdin?.isTTY) throw new UsageError("there is no terminal to ask; add --yes");
  stderr.write(`${wrap(printable(what), columns).join("\n")}\nContinue? [y/N] `);
  const lines = createInterface({ input: stdin as NodeJS.ReadableStream, terminal: false });
  try {
    const [answer] = (await Promise.race([
      once(lines, "line", { signal }),
      once(lines, "close", { signal }).then(() => [""]),
    ])) as [string];
    if (/^\s*y(es)?\s*$/i.test(answer)) return true;
  } finally {
    lines.close();
    stdin.pause();
  }
  session.complain("nothing was changed");
  return false;
}

import { looksSecret } from "@rollcall/core";

const HIDDEN = "(hidden)";
/** Characters that are quoted from each end of a long output. Tools name the cause first or last. */
const END_LENGTH = 400;
/** An argument or variable that is named like a secret, and its value. */
const GIVEN = /^(?:-[\w-]*(?:secret|password|token|key)[=\n]|\w*(?:secret|password|token|key)=)(.+)/gim;
const PEM = /-----BEGIN.*?(-----END[^-]*-----|$)/gs;
/** A value after its label. `token: …` is more often the start of a cause. */
const LABELLED =
  /((?:secret|password|token|key)\w*(?:=|": *)|(?:secret|password): +|bearer +|: basic +)("[^"]*"|\S+)/gi;
/** A key whose slashes or dashes keep `looksSecret` from recognising it. */
const KEY = /^(?=.*[A-Z])(?=.*\d)\w[\w/+=~.-]{30}/;

/**
 * What a credential command has printed, in one line and without the words that may be secrets.
 *
 * @param given its arguments, and its variables as `name=value`
 */
export function quoteOutput(output: string, given: readonly string[]): string {
  let text = output.replace(PEM, HIDDEN);
  for (const [, value = ""] of given.join("\n").matchAll(GIVEN)) text = text.replaceAll(value, HIDDEN);
  // The patterns would take too long for a very long word.
  const words = text
    .replace(/\S{500,}/g, HIDDEN)
    .replace(LABELLED, `$1${HIDDEN}`)
    .trim()
    .split(/\s+/);
  const line = words.map((word) => (looksSecret(word) || KEY.test(word) ? HIDDEN : word)).join(" ");
  return line.length > 2 * END_LENGTH ? `${line.slice(0, END_LENGTH)} … ${line.slice(-END_LENGTH)}` : line;
}

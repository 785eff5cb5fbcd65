/** How the causes of an error cross nodes: as a list of descriptions, the nearest cause first. */
import { describeThrown, withoutSecrets } from "@rollcall/core/internal";

const MAX_CAUSES = 5;
/** Maximum length of each string of a cause, in characters. */
const MAX_LENGTH = 2_000;

/** Leaves out the fields of the causes, because libraries keep requests and credentials there. Never throws. */
export function describeCauses(thrown: unknown, exposeStacks: boolean): unknown[] {
  const causes: unknown[] = [];
  const seen = new Set([thrown, undefined, null]);
  try {
    for (let at = Object(thrown).cause; !seen.has(at) && causes.length < MAX_CAUSES; at = at.cause) {
      seen.add(at);
      const code = typeof at.code === "number" ? at.code : shown(at.code);
      causes.push([shown(at.name), shown(describeThrown(at)), code, exposeStacks ? shown(at.stack) : undefined]);
    }
  } catch {
    // A getter or a proxy throws. The caller still gets the error, and the causes before this one.
  }
  return causes;
}

function shown(value: unknown): string | undefined {
  if (typeof value !== "string") return undefined;
  return withoutSecrets(value.slice(0, 2 * MAX_LENGTH))
    .slice(0, MAX_LENGTH)
    .toWellFormed();
}

/** Gives an error the causes that another node has described, unless the error has brought its own. */
export function restoreCauses(error: unknown, causes: unknown): unknown {
  if (!Array.isArray(causes) || typeof error !== "object" || error === null) return error;
  const [first, ...rest] = causes.slice(0, MAX_CAUSES);
  if (Array.isArray(first) && Reflect.get(error, "cause") === undefined) {
    define(error, "cause", restoreCauses(toCause(first), rest));
  }
  return error;
}

function toCause([name, message, code, stack]: readonly unknown[]): Error {
  const cause = new Error(typeof message === "string" ? message : "");
  if (typeof name === "string") define(cause, "name", name);
  cause.stack = typeof stack === "string" ? stack : String(cause);
  return typeof code === "string" || typeof code === "number" ? Object.assign(cause, { code }) : cause;
}

/** Not enumerable, like the fields that the constructor of an error sets. */
function define(error: object, key: string, value: unknown): void {
  Reflect.defineProperty(error, key, { value, configurable: true, writable: true });
}

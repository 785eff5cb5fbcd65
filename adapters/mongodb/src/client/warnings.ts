import type { StoreRequest } from "@rollcall/core/store";

/** Without a logger, it is a warning of the process. */
export function warn(logger: StoreRequest["logger"], name: string, code: string, what: string): void {
  if (logger) logger.warn({ store: name }, `${name}: ${what}.`);
  else process.emitWarning(`${name}: ${what}.`, { code: `ROLLCALL_MONGODB_${code}` });
}

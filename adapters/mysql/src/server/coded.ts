/** An error of the adapter with a code, as the driver's errors have one. `failures.ts` adds the advice for each code. */
export function coded(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

/**
 * Runs before each test file. Passes what the process writes to stderr on to vitest's console, which knows the test
 * that wrote it. The reporter shows it only if that test fails.
 */
const { error } = console;
let isWriting = false;
const write = process.stderr.write.bind(process.stderr);

process.stderr.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
  // With --disableConsoleIntercept, the console writes to stderr itself.
  if (isWriting) return write(chunk);
  isWriting = true;
  try {
    error(Buffer.from(chunk).toString().trimEnd());
  } finally {
    isWriting = false;
  }
  const done = rest.at(-1);
  if (typeof done === "function") process.nextTick(done);
  return true;
};

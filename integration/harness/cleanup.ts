/**
 * Registers a function that runs after the test: `onTestFinished` of vitest (from the test's context for concurrent
 * tests), or `afterAll` for resources of a whole file.
 */
export type Cleanup = (act: () => void | PromiseLike<void>) => unknown;

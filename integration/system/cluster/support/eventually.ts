import { expect } from "vitest";
import { IN_TIME_MS } from "../../../harness/timeouts.ts";

/** Polls until the expectation holds, for conditions without an event. */
export const eventually = <T>(look: () => T) => expect.poll(look, { timeout: IN_TIME_MS });

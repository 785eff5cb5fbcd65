import { expect, it } from "vitest";
import { type Failure, outcomeOf, type Phase } from "../../../src/traffic/undici/outcome.js";

const coded = (code: string) => Object.assign(new Error(code), { code });
const TIMEOUT = new DOMException("", "TimeoutError");
const ABORT = new DOMException("", "AbortError");
const PHASES: readonly Phase[] = ["dispatching", "connecting", "sending", "responding"];

it.each<[string, Partial<Failure>, outcomes: string]>([
  ["a failed connection", { error: coded("ECONNREFUSED"), isOfConnect: true }, "unreachable unreachable failed failed"],
  ["a reset", { error: coded("ECONNRESET") }, "- failed failed failed"],
  [
    "a malformed response",
    { error: Object.assign(new Error(), { name: "HTTPParserError" }) },
    "- failed failed failed",
  ],
  ["a timeout of the caller", { error: TIMEOUT, hasAborted: true }, "- failed failed failed"],
  ["a timeout of axios", { error: coded("ETIMEDOUT"), hasAborted: true }, "- failed failed failed"],
  ["a timeout while the caller does not read", { error: TIMEOUT, hasAborted: true, isPaused: true }, "- - - ok"],
  ["an abort", { error: ABORT, hasAborted: true }, "- - - ok"],
  ["an abort that has ended a connection attempt", { error: ABORT, hasAborted: true, isOfConnect: true }, "- - - ok"],
  ["an error of the body or the handler", { error: coded("ECONNRESET"), isOfCaller: true }, "- - - -"],
  ["an error without a code", { error: new Error("no token") }, "- - - -"],
  ["a wrong length", { error: coded("UND_ERR_REQ_CONTENT_LENGTH_MISMATCH") }, "- - - -"],
  ["an invalid argument", { error: coded("UND_ERR_INVALID_ARG") }, "- - - -"],
  ["a closed agent", { error: coded("UND_ERR_CLOSED") }, "- - - -"],
  ["a destroyed agent", { error: coded("UND_ERR_DESTROYED") }, "- - - -"],
  ["a destroyed body", { error: coded("UND_ERR_ABORTED") }, "- - - -"],
  ["a body that has closed early", { error: coded("ERR_STREAM_PREMATURE_CLOSE") }, "- - - -"],
])("the outcomes of %s in the four phases are right", (_, given, outcomes) => {
  const failure = {
    error: undefined,
    isOfConnect: false,
    isOfCaller: false,
    hasAborted: false,
    isPaused: false,
    ...given,
  };
  expect(PHASES.map((phase) => outcomeOf({ ...failure, phase }) ?? "-").join(" ")).toBe(outcomes);
});

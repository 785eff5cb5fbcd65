import { describeThrown } from "@rollcall/core/internal";
import type { JoinOutcome } from "./collaborators.js";
import type { AttemptResult } from "./join-event.js";

const MAX_CODE_LENGTH = 64;
const MAX_REASON_LENGTH = 600;

/** Checks the result of a joiner. Joiners can be custom, and the code and reason come from the peer. */
export function readOutcome(outcome: JoinOutcome): AttemptResult {
  switch (outcome?.kind) {
    case "joined":
      if (typeof outcome.nodeId === "string" && outcome.nodeId !== "")
        return { kind: "joined", nodeId: outcome.nodeId };
      break;
    case "self":
      return { kind: "self" };
    case "rejected":
      return { kind: "rejected", code: cut(outcome.code, MAX_CODE_LENGTH), reason: cut(outcome.reason) };
  }
  return {
    kind: "failed",
    code: "INVALID_OUTCOME",
    reason: "the joiner did not resolve with a JoinOutcome",
  };
}

/** Converts the error of a joiner. No peer answered. */
export function readFailure(error: unknown): AttemptResult {
  const code = codeOf(error);
  return {
    kind: "failed",
    code: typeof code === "string" && code !== "" ? cut(code, MAX_CODE_LENGTH) : "NO_ANSWER",
    reason: cut(describeThrown(error)),
  };
}

function codeOf(error: unknown): unknown {
  try {
    return Object(error).code;
  } catch {
    return undefined;
  }
}

function cut(text: unknown, length = MAX_REASON_LENGTH): string {
  const whole = String(text);
  return whole.length > length ? `${whole.slice(0, length - 1)}…` : whole;
}

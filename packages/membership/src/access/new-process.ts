import type { Endpoint } from "@rollcall/core";
import type { Reject } from "../connections/handshake/handshake-message.js";
import type { Unread } from "../connections/handshake/handshake-session.js";
import { addressKey } from "../members/node.js";

/** The refusal of a process that cannot finish a handshake without its database. It says that its predecessor has ended. */
export function refuseAsNew(advertised: Endpoint): Unread {
  const newAt = addressKey(advertised);
  return { kind: "unread", because: { kind: "reject", code: "WRONG_TARGET", reason: olderReason(newAt), newAt } };
}

/** Whether a refusal comes from a new process that advertises the dialled address. */
export function isNewAt(dialled: Endpoint, { code, newAt, reason }: Reject): boolean {
  const address = addressKey(dialled);
  return code === "WRONG_TARGET" && (newAt === undefined ? reason === olderReason(address) : newAt === address);
}

/** Older nodes know no `newAt`. They send this string and compare all of it, so it must not change. */
function olderReason(address: string): string {
  return `the process at ${address} is new, and waits for its database`;
}

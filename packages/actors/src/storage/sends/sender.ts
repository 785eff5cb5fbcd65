import { wallTime } from "@rollcall/core";
import { ActorError } from "../../actor-error.js";
import { titleOf } from "../../actor-title.js";
import { type AnyActorRef, POOL_SHAPE, STREAM_SUFFIX, shapeOf, targetOf } from "../../definition/reference.js";
import type { CallContext } from "../../interception/call-context.js";
import { encode, type SharedRules, sized } from "../gate/section-values.js";
import type { Sections } from "../gate/sections.js";
import type { SectionAccess } from "../lists/list-handle.js";

/** If the instance ends with a send, the next one starts after this time, in milliseconds. */
export const RESUME_MS = 1_000;
/** The JSON around a send, and around a channel. */
const FRAME_BYTES = { send: 40, channel: 56 };
/** One receiver gets only one of so many shares of the room, so that it cannot stop the sends to the others. */
const SHARES = 4;

/** Saves measuring a long queue for each send. */
const queueBytes = new WeakMap<object, number>();

export interface SenderRules extends SharedRules {
  /** See `contextOfSend`. */
  context(): CallContext | undefined;
}

/** The result of `storage.send`. @throws ActorError `INVALID_OPTION` */
export function senderOf(receiver: AnyActorRef, access: SectionAccess, rules: SenderRules): object {
  const { name: to } = targetOf(receiver).id;
  if (POOL_SHAPE in receiver || !/^\$(entity|singleton)\./.test(to)) {
    throw new ActorError(
      "INVALID_OPTION",
      `The receiver of a send has to be an entity or a singleton with a store, and ${to} is neither.`,
    );
  }
  const { actor } = access;
  const send = (method: string, given: readonly unknown[]): void => {
    const args = encode(rules, actor, `the arguments of ${method}`, given);
    const queue = access.read()?.sends.now.get(to)?.queue;
    const context = rules.context();
    const ownBytes = args.bytes + (context ? sized({ context }).bytes : 0);
    const bytes = ownBytes + method.length + FRAME_BYTES.send + (queue ? 0 : to.length + FRAME_BYTES.channel);
    const queued = bytes + (queue ? (queueBytes.get(queue) ?? Buffer.byteLength(JSON.stringify(queue))) : 0);
    const why = whyFull(access.read(), bytes, queued, rules.maxBytes);
    if (why !== undefined) throw rules.tooLarge(actor, `cannot send ${method} to ${titleOf(to)}: ${why}`);
    const at = Math.floor(wallTime(rules.clock));
    access.write((sections) => {
      const channel = sections.sends.now.get(to) ?? { id: rules.newId(), done: 0, queue: [] };
      const longer = channel.queue.concat({ method, args: args.stored, at, ...(context && { context }) });
      queueBytes.set(longer, queued);
      sections.sends.put(to, { ...channel, queue: longer }, bytes);
      sections.wakeBy(at + RESUME_MS);
    }, true);
  };
  const methods = shapeOf(receiver)
    .key.split(",")
    .filter((method) => !method.endsWith(STREAM_SUFFIX));
  return Object.fromEntries(methods.map((method) => [method, (...args: unknown[]) => send(method, args)]));
}

/** Undefined if there is room for a send. @param queued the size of its receiver's queue, with the send */
function whyFull(sections: Sections | undefined, bytes: number, queued: number, maxBytes: number): string | undefined {
  const all = bytes + (sections?.sends.bytes ?? 0) + (sections?.rejected.bytes ?? 0);
  if (queued <= maxBytes && all <= SHARES * maxBytes) return undefined;
  const size =
    queued > maxBytes
      ? `its undelivered sends to that receiver would have ${queued} bytes, and maxStorageBytes allows ${maxBytes}`
      : `its undelivered sends would have ${all} bytes, which is more than ${SHARES} times maxStorageBytes`;
  return `${size}. Raise that option, or send the rest from an alarm. If earlier sends are stuck, rollcall explain shows them`;
}

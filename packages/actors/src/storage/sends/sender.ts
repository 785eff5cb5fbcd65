import { wallTime } from "@rollcall/core";
import { ActorError } from "../../actor-error.js";
import { titleOf } from "../../actor-title.js";
import { type AnyActorRef, POOL_SHAPE, STREAM_SUFFIX, shapeOf, targetOf } from "../../definition/reference.js";
import { encode, type SharedRules } from "../gate/section-values.js";
import type { SectionAccess } from "../lists/list-handle.js";

/** If the instance ends with a send, the next one starts after this time, in milliseconds. */
export const RESUME_MS = 1_000;
/** The JSON around a send, and around a channel. */
const FRAME_BYTES = { send: 40, channel: 56 };

/** The result of `storage.send`. @throws ActorError `INVALID_OPTION` */
export function senderOf(receiver: AnyActorRef, access: SectionAccess, rules: SharedRules): object {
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
    const { rejected, sends } = access.read() ?? {};
    const bytes =
      args.bytes + method.length + FRAME_BYTES.send + (sends?.now.has(to) ? 0 : to.length + FRAME_BYTES.channel);
    const waiting = (sends?.bytes ?? 0) + (rejected?.bytes ?? 0);
    if (waiting + bytes > rules.maxBytes) {
      const why = `its undelivered sends have ${waiting} bytes, and maxStorageBytes allows ${rules.maxBytes}`;
      const advice =
        "Raise that option, or send the rest from an alarm. If earlier sends are stuck, rollcall explain shows them";
      throw rules.tooLarge(actor, `cannot send ${method} to ${titleOf(to)}: ${why}. ${advice}`);
    }
    const at = Math.floor(wallTime(rules.clock));
    access.write((sections) => {
      const channel = sections.sends.now.get(to) ?? { id: rules.newId(), done: 0, queue: [] };
      sections.sends.put(to, { ...channel, queue: channel.queue.concat({ method, args: args.stored, at }) }, bytes);
      sections.wakeBy(at + RESUME_MS);
    }, true);
  };
  const methods = shapeOf(receiver)
    .key.split(",")
    .filter((method) => !method.endsWith(STREAM_SUFFIX));
  return Object.fromEntries(methods.map((method) => [method, (...args: unknown[]) => send(method, args)]));
}

/**
 * Lets an operator drop or deliver one stuck *send*: a message in the outbox that is stored with its sender. The repair
 * changes the record of the sender, which is stopped meanwhile. The receiver takes no part.
 */
import { describeThrown, wallTime } from "@rollcall/core/internal";
import type { StoredAlarm, StoredRecord } from "@rollcall/core/store";
import { type PendingSends, Refusal, titleOf } from "../kernel/index.js";
import type { Channel, RejectedSend, Send } from "./gate/section-forms.js";
import { BACKGROUND_ALARM, Sections } from "./gate/sections.js";
import { formatFields, formatState, parseState, type StoredState } from "./gate/stored-state.js";
import { idOfHead } from "./inspect-sections.js";
import { pendingSends } from "./sends/stuck-sends.js";
import type { TypeStorage } from "./type-storage.js";

type SendRepair = "dropSend" | "deliverSend";

interface Request {
  readonly repair: SendRepair;
  readonly id: string;
  readonly now: number;
  newId(): string;
}

/**
 * Drops one stored send of a stopped actor, or makes it due now, by rewriting the actor's record.
 *
 * @returns false if the actor has no such send
 * @throws ActorError `INVALID_OPTION`, `UNDECODABLE`, or the error of the store
 */
export async function repairSend(
  storage: TypeStorage,
  actor: string,
  repair: SendRepair,
  id: string,
): Promise<boolean> {
  const rules = storage.sectionRules;
  let repaired: PendingSends | undefined;
  let alarms: StoredAlarm[] = [];
  await storage.rewrite(actor, (record) => {
    const { sections, state } = read(actor, record);
    const request = { repair, id, now: Math.floor(wallTime(rules.clock)), newId: () => rules.newId() };
    repaired = sections && (repairPending(sections, request) ?? repairRejected(sections, request));
    if (state === undefined || sections === undefined || repaired === undefined)
      return { state: undefined, alarms: [], isLast: record.state === null && record.alarms.length === 0 };
    sections.wakeBy(request.now);
    const changed = sections.takeAlarms();
    alarms = [...record.alarms.filter(({ name }) => name !== BACKGROUND_ALARM), ...sections.storedAlarms];
    const isLast =
      sections.isEmpty && state.run === undefined && alarms.length + Object.keys(state.values).length === 0;
    return { state: isLast ? null : format(state, sections), alarms: changed, isLast };
  });
  if (repaired === undefined) return false;
  // Stop reporting the send as stuck, unless the repair has only moved its next attempt to now. Such a send stays stuck
  // until an attempt succeeds.
  if (repair === "dropSend" || repaired.isRejected) rules.stuck.moved(actor, repaired);
  storage.alarms.repaired(actor, alarms);
  return true;
}

function repairPending({ sends }: Sections, { id, now, repair }: Request): PendingSends | undefined {
  const found = [...sends.now].find(([, channel]) => idOfHead(channel) === id);
  if (found === undefined) return undefined;
  const [to, channel] = found;
  sends.amend(to, () => (repair === "dropSend" ? withoutHead(channel) : dueAt(channel, now)));
  return pendingSends(to, channel.queue, false);
}

/**
 * Drops the oldest send of a channel (the queue of sends to one receiver). It counts as `done`, so that the later sends
 * keep their numbers. An empty channel is removed without telling the receiver, which may be gone for good. The
 * receiver's record keeps the number of the last send that it has handled, so it still ignores late duplicates.
 */
function withoutHead({ done, id, queue }: Channel): Channel | undefined {
  return queue.length > 1 ? { id, done: done + 1, queue: queue.slice(1) } : undefined;
}

/**
 * Moves the next attempt of a channel's oldest send to `nextAt`. Keeps the number of attempts, so that a send that
 * still crashes the receiver's process does so only once more.
 */
function dueAt(channel: Channel, nextAt: number): Channel {
  const head = channel.queue[0] as Send;
  return {
    ...channel,
    queue: channel.queue.with(0, { ...head, attempts: head.attempts && { ...head.attempts, nextAt } }),
  };
}

function repairRejected({ rejected, sends }: Sections, { id, newId, now, repair }: Request): PendingSends | undefined {
  const send = rejected.now.get(id);
  if (send === undefined) return undefined;
  const { args, context, method, to } = send;
  if (repair === "deliverSend") {
    requireNoEffect(id, send);
    // Queue the send under a new number. The old number is used up: the receiver would respond without running the
    // method.
    const channel = sends.now.get(to) ?? { id: newId(), done: 0, queue: [] };
    const queue = channel.queue.concat({ method, args, at: now, ...(context && { context }) });
    sends.amend(to, () => ({ ...channel, queue }));
  }
  rejected.amend(id, () => undefined);
  return pendingSends(to, [send], true);
}

function requireNoEffect(id: string, { hasCommitted, isBegun, isPartial, method, to }: RejectedSend): void {
  if (!isBegun && !isPartial && !hasCommitted) return;
  const handler = isBegun ? "onSendFailed" : `${method} of ${titleOf(to)}`;
  const why = `${handler} has committed early, so the send could count twice`;
  throw new Refusal(
    "INVALID_OPTION",
    `The send ${id} is not delivered again: ${why}. Let the sender handle it, or drop it.`,
  );
}

function read(actor: string, record: StoredRecord) {
  try {
    const state = record.state === null ? undefined : parseState(record.state);
    return { state, sections: state && Sections.of(state, record.alarms) };
  } catch (error) {
    throw new Refusal("UNDECODABLE", `The state of ${titleOf(actor)} cannot be read: ${describeThrown(error)}.`);
  }
}

function format({ attempts, contexts, hasTasks, migrations, run, values }: StoredState, sections: Sections): string {
  return formatState(
    migrations,
    JSON.stringify(values).slice(1, -1),
    formatFields({ hasTasks, attempts, contexts, run }),
    sections.format(),
    sections.hasBacklogs,
  );
}

import { type SectionsInspection, titleOf } from "../kernel/index.js";
import { addressOf, backlogOf, isBacklog } from "./gate/backlog-names.js";
import { Contents } from "./gate/contents.js";
import type { Channel, ListHead } from "./gate/section-forms.js";
import { Sections } from "./gate/sections.js";
import type { StoredState } from "./gate/stored-state.js";
import { lengthOfBacklog } from "./sends/send-places.js";
import { pendingSends } from "./sends/stuck-sends.js";
import type { TypeStorage } from "./type-storage.js";

const MAX_RECEIVERS = 100;

/**
 * The id by which operators name the oldest undelivered send to one receiver. The send keeps this id if it is rejected.
 */
export const idOfHead = ({ done, id }: Channel): string => `${id}.${done + 1}`;

/**
 * Describes the lists, receipts and undelivered sends (the *sections*) of a running actor or of a record, for
 * `inspect`. The result has sizes and ids, and no values.
 *
 * @throws Error if the sections are damaged
 */
export function inspectSections(
  storage: TypeStorage | undefined,
  actor: string,
  from: Contents | StoredState,
): SectionsInspection {
  const sections = from instanceof Contents ? from.sections : Sections.of(from);
  if (sections === undefined) return {};
  const { receipts } = sections;
  // Show an overflow list of sends (backlog) as a list only if its receiver has no queue in the record. Otherwise its
  // length is reported with that queue.
  const backlogs = sections.backlogs.filter((address) => !sections.sends.sealedOf(address)).slice(0, MAX_RECEIVERS);
  const lists = [...sections.listNames.sort(), ...backlogs.map(backlogOf)].map((name) => {
    const { end, firstPage, nextPage, start } = sections.lists.now.get(name) as ListHead;
    const title = isBacklog(name) ? `sends to ${titleOf(addressOf(name))}` : name;
    return { name: title, length: end - start, pages: nextPage - firstPage };
  });
  const rejected = Map.groupBy(
    Array.from(sections.rejected.now, ([id, send]) => ({ ...send, id })),
    ({ to }) => to,
  );
  const sends = [
    ...Array.from(sections.sends.sealed, ([to, channel]) => ({
      id: idOfHead(channel),
      ...pendingSends(to, channel.queue, false, lengthOfBacklog(sections, to)),
    })),
    ...Array.from(rejected, ([to, queue]) => ({ id: queue[0]?.id as string, ...pendingSends(to, queue, true) })),
  ]
    .sort((one, other) => one.since - other.since)
    .slice(0, MAX_RECEIVERS)
    .map((pending) => ({ ...pending, problem: storage?.sectionRules.stuck.problemOf(actor, pending) }));
  return { ...(lists.length > 0 && { lists }), ...(receipts > 0 && { receipts }), ...(sends.length > 0 && { sends }) };
}

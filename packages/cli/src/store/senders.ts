/** Stored sends name their receivers, so a rename also changes records of other types. */
import type { Renaming } from "./moves.js";
import { describeId, type Entry, isPages, typeIn } from "./records/stored-form.js";
import type { RunningNodes } from "./running-nodes.js";
import { isOfType, renamer, stemOf } from "./sections/receiver-names.js";
import { hasSends, queuesIn, receiversIn, sectionsOf, withReceivers } from "./sections/sections.js";
import type { Session } from "./session.js";

type RenamedType = NonNullable<Renaming["type"]>;

const DELIVER = "Run the nodes with the old name until the sends are delivered, and repeat the command.";
const NAME_TYPES = "Name all types that send to it, such as --types order,singleton/billing.";

/**
 * The other collections that have sends to the renamed type. Changes no record.
 *
 * @throws Error if a send would not reach its receiver afterwards
 */
export async function findSenders({ progress, records }: Session, renaming: Renaming): Promise<string[]> {
  const { senderTypes, system, toSystem, type } = renaming;
  if (type === undefined || type.kind === "job") return [];
  const { from, kind } = type;
  const types = (await records.types(system)) ?? senderTypes;
  const cannotList = `${records.name} cannot list its types`;
  const senders = new Set<string>();
  const advance = progress.step("Looking for sends");
  for (const each of new Set([from, ...(types ?? []).filter((name) => !isPages(name))])) {
    const collection = `${system}/${each}`;
    if (senderTypes?.includes(each) && !(await records.has(collection))) {
      progress.say(`Warning: there are no records of ${collection}.`);
    }
    for await (const batch of records.all(collection)) {
      if (types === undefined && batch.some(hasSends)) {
        throw new Error(`${from} has sends under way, and ${cannotList}. ${NAME_TYPES}`);
      }
      for (const entry of batch) {
        const receivers = checkedReceivers(entry, type, toSystem !== system);
        if (each !== from && receivers.some((name) => isOfType(name, from))) senders.add(collection);
      }
      advance(batch.length);
    }
  }
  if (types === undefined) {
    progress.say(`Warning: ${cannotList}, so stored sends to ${from} keep the old name. ${NAME_TYPES}`);
  }
  // The name of a receiver does not tell an entity from a worker.
  const namesake = kind === "workers" ? typeIn(from) : `workers/${from}`;
  if (senders.size > 0 && kind !== "singleton" && (await records.has(`${system}/${namesake}`))) {
    throw new Error(`stored sends may be for ${from} or for ${namesake}. Check --from. ${DELIVER}`);
  }
  return [...senders];
}

/** @param isLeaving whether the type moves to another system @throws Error */
function checkedReceivers(entry: Entry, { from, to }: RenamedType, isLeaving: boolean): string[] {
  const refusal = (why: string) => new Error(`${describeId(entry)} ${why}`);
  const sections = sectionsOf(entry);
  if (sections === undefined) {
    if (!entry.state?.includes(`"${stemOf(from)}`)) return [];
    throw refusal(`may have sends to ${from}, and cannot be read. Correct the record, or upgrade @rollcall/cli.`);
  }
  const receivers = receiversIn(sections);
  const isMoved = typeIn(entry.collection) === from;
  if (isLeaving && receivers.some((name) => isOfType(name, from) !== isMoved)) {
    throw refusal(`has sends whose receiver would be in another system. ${DELIVER}`);
  }
  const channels = queuesIn(sections);
  const hasBoth = from !== to && [from, to].every((type) => channels.some((name) => isOfType(name, type)));
  // The backlog of a type can have any key.
  if (hasBoth && [from, to].some((type) => channels.includes(`${stemOf(type)}*`))) {
    throw refusal(`has a backlog of sends, and sends to both ${from} and ${to}, which cannot be joined. ${DELIVER}`);
  }
  if (new Set(channels.map(renamer(from, to))).size < channels.length) {
    throw refusal(`has sends to one key under both ${from} and ${to}, which cannot be joined. ${DELIVER}`);
  }
  return receivers;
}

/** Gives the sends in these collections the new name of their receivers. @returns the number of changed records */
export async function readdress(
  { progress, records }: Session,
  nodes: RunningNodes,
  collections: readonly string[],
  { from, to }: RenamedType,
): Promise<number> {
  const stateOf = (entry: Entry) => withReceivers(entry, renamer(from, to));
  const advance = progress.step("Renaming receivers");
  let changed = 0;
  for (const collection of collections) {
    for await (const batch of records.all(collection)) {
      for await (const senders of records.claim(batch.filter((entry) => stateOf(entry) !== entry.state))) {
        await nodes.checkIfDue();
        await records.write(senders.map((sender) => [sender, { state: stateOf(sender), alarms: sender.alarms }]));
        changed += senders.length;
      }
      advance(batch.length);
    }
  }
  return changed;
}

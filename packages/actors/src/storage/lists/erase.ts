import { describeThrown, wallTime } from "@rollcall/core/internal";
import type { StoredRecord } from "@rollcall/core/store";
import { Refusal } from "../../kernel/index.js";
import type { PageRange } from "../gate/section-forms.js";
import { BACKGROUND_ALARM, Sections } from "../gate/sections.js";
import { formatState, parseState } from "../gate/stored-state.js";
import type { RecordChange } from "../records/type-records.js";
import { nameOfRange, pagesOf } from "./list-head.js";
import type { ListRules } from "./pages.js";

/**
 * If the node crashes while it erases an actor, an alarm deletes the remaining pages of the actor's lists after this
 * time. In milliseconds.
 */
const RESUME_MS = 60_000;

/**
 * Deletes the record of an actor that does not run, and the pages of its lists. A record with pages first becomes a
 * tombstone that names those pages, so that an interrupted erasure can be finished later.
 */
export async function eraseWithPages(
  record: StoredRecord,
  erasure: RecordChange,
  write: (change: RecordChange) => Promise<unknown>,
  rules: ListRules,
): Promise<unknown> {
  const ranges = rangesOf(record.state ?? "");
  if (ranges.length === 0) return await write(erasure);
  const tombstone = new Sections();
  for (const range of ranges) tombstone.dead.load(nameOfRange(range), range);
  const alarms = erasure.alarms.filter(({ name }) => name !== BACKGROUND_ALARM);
  const resume = { name: BACKGROUND_ALARM, at: Math.ceil(wallTime(rules.clock)) + RESUME_MS };
  await write({ state: formatState(0, "", "", tombstone.format()), alarms: [...alarms, resume] });
  try {
    for (let rest of ranges as (PageRange | undefined)[])
      while (rest !== undefined) rest = await rules.pages.deleteSome(rest);
  } catch (cause) {
    const message = `The record is erased, but pages of its lists are left until a later sweep: ${describeThrown(cause)}`;
    throw new Refusal("NOT_CONFIRMED", message, { cause });
  }
  return await write({ ...erasure, alarms: [{ name: BACKGROUND_ALARM, at: null }] });
}

function rangesOf(state: string): PageRange[] {
  try {
    const { dead, lists } = Sections.of(parseState(state)) ?? new Sections();
    return [...dead.now.values(), ...[...lists.now.values()].flatMap((list) => pagesOf(list) ?? [])];
  } catch {
    // Let a damaged record be erased, too, although its pages cannot be found. Each page contains the key of its actor,
    // so an operator can find the pages with SQL.
    return [];
  }
}

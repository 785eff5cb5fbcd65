import type { RecordId } from "@rollcall/core/store";
import { type OptionValues, UsageError } from "../command-line/command.js";
import type { Records } from "./records/records.js";
import {
  ENTITY_TYPE,
  type Entry,
  isEmpty,
  isJob,
  JOBS,
  pagesOf,
  readSystem,
  readTypes,
  SHARED_KEY_PREFIX,
  SINGLETON_TYPE,
  typeIn,
  WORKER_TYPE,
  withoutPrefix,
} from "./records/stored-form.js";
import { renamer } from "./sections/receiver-names.js";
import { withOwner, withReceivers } from "./sections/sections.js";

const KINDS = { entity: ENTITY_TYPE, workers: WORKER_TYPE, singleton: SINGLETON_TYPE, job: /^job\/[\w.-]{1,100}$/ };
type Kind = keyof typeof KINDS;

export interface Renaming {
  readonly system: string;
  readonly toSystem: string;
  /** Undefined for all types of the system. */
  readonly type: { readonly kind: Kind; readonly from: string; readonly to: string } | undefined;
  /** Where to look for sends to the type, if the store cannot list its types. */
  readonly senderTypes?: readonly string[] | undefined;
}

/** Which records of one collection a rename takes, and where it puts them. */
export interface Move {
  ids(): AsyncIterable<RecordId[]> | Iterable<RecordId[]>;
  takes(entry: Entry): boolean;
  targetOf(id: RecordId): RecordId;
  /** The state of the copy. Default: the same. */
  stateOf?(entry: Entry): string | null;
}

interface Plan {
  readonly moves: readonly Move[];
  /** Whether the new name has records. */
  readonly isTargetUsed: boolean;
}

/** @throws UsageError */
export function readRenaming(values: OptionValues): Renaming {
  const system = readSystem("system", values.system);
  const toSystem = readSystem("to-system", values["to-system"] ?? system);
  if (values.from === undefined && values.to === undefined && toSystem !== system) {
    return { system, toSystem, type: undefined };
  }
  if (values.from === undefined || values.to === undefined) {
    throw new UsageError("give --from TYPE and --to TYPE, --to-system NAME, or --to-service NAME");
  }
  const [from, to] = [String(values.from), String(values.to)];
  const kind = (Object.keys(KINDS) as Kind[]).find((each) => KINDS[each].test(from) && KINDS[each].test(to));
  if (kind === undefined) {
    const kinds =
      "cart for entities, workers/mailbox for workers, singleton/billing for a singleton, or job/report for a job";
    throw new UsageError(`--from and --to have to be names of one kind, without the system: ${kinds}`);
  }
  if (from === to && toSystem === system) throw new UsageError("--from and --to are the same");
  if (to === JOBS && from !== to)
    throw new UsageError("--to: entities called job would share a collection with jobs; choose another name");
  return { system, toSystem, type: { kind, from, to }, senderTypes: readTypes(values.types) };
}

export async function movesOf(records: Records, { system, toSystem, type }: Renaming): Promise<Plan> {
  if (type === undefined) return movesOfSystem(records, system, toSystem);
  const { from, kind, to } = type;
  if (kind === "job") return movesOfJob(records, jobIds(system, typeIn(from)), jobIds(toSystem, typeIn(to)));
  const collection = `${toSystem}/${to}`;
  const isTargetUsed = await records.has(collection);
  const source = `${system}/${from}`;
  const pages = unchanged(records, pagesOf(source), pagesOf(collection));
  if (from === to) return { moves: [pages, unchanged(records, source, collection)], isTargetUsed };
  // The key of a singleton is its name.
  const keyOf = (key: string) => (kind === "singleton" && key === typeIn(from) ? typeIn(to) : withoutPrefix(key));
  const move: Move = {
    ids: () => records.ids(source),
    takes: (entry) => !isJob(entry),
    targetOf: ({ key }) => ({ collection, key: keyOf(key) }),
    stateOf: (entry) => withReceivers(entry, renamer(from, to)),
  };
  return { moves: [{ ...pages, stateOf: (page) => withOwner(page, keyOf) }, move], isTargetUsed };
}

/** Takes all records to the same type of another system. */
function unchanged(records: Records, from: string, collection: string): Move {
  return { ids: () => records.ids(from), takes: () => true, targetOf: ({ key }) => ({ collection, key }) };
}

async function movesOfSystem(records: Records, system: string, toSystem: string): Promise<Plan> {
  const types = await records.types(system);
  if (types === undefined) {
    throw new UsageError(`${records.name} cannot list its types. Move each one with --from, --to and --to-system`);
  }
  let isTargetUsed = false;
  for (const type of (await records.types(toSystem)) ?? []) isTargetUsed ||= await records.has(`${toSystem}/${type}`);
  const moves = types.map((type) => unchanged(records, `${system}/${type}`, `${toSystem}/${type}`));
  return { moves, isTargetUsed };
}

/** The two places that the record of a job can have. */
function jobIds(system: string, name: string): RecordId[] {
  return [name, SHARED_KEY_PREFIX.job + name].map((key) => ({ collection: `${system}/${JOBS}`, key }));
}

async function movesOfJob(records: Records, from: RecordId[], to: RecordId[]): Promise<Plan> {
  const places: Entry[] = [];
  for await (const batch of records.read(to)) places.push(...batch);
  const used = places.findLast((entry) => !isEmpty(entry) && isJob(entry));
  const { collection, key } = used ?? (places.find(isEmpty) as Entry);
  const move: Move = { ids: () => [from], takes: isJob, targetOf: () => ({ collection, key }) };
  return { moves: [move], isTargetUsed: used !== undefined };
}

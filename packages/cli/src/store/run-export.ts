import { count, enumerate } from "@rollcall/core/internal";
import type { RecordId } from "@rollcall/core/store";
import { type OptionValues, UsageError } from "../command-line/command.js";
import { addTo, headerLine, noTotals, recordLine, trailerLine } from "./file/export-format.js";
import { openOutput } from "./file/export-output.js";
import { Findings } from "./records/copy.js";
import { describeId, isPages, readSystem, readTypes } from "./records/stored-form.js";
import { hasSends } from "./sections/sections.js";
import { withPages } from "./sections/with-pages.js";
import type { Session } from "./session.js";

interface ExportOptions {
  readonly system: string;
  readonly types: readonly string[] | undefined;
  readonly file: string | undefined;
  readonly allowsMissingPages: boolean;
}

/** @throws UsageError */
export function prepareExport(values: OptionValues): (session: Session) => Promise<void> {
  const system = readSystem("system", values.system);
  const types = readTypes(values.types);
  const allowsMissingPages = values["allow-missing-pages"] === true;
  const file = values.file === undefined || values.file === "-" ? undefined : String(values.file);
  return (session) => runExport(session, { system, types, file, allowsMissingPages });
}

async function runExport(session: Session, options: ExportOptions): Promise<void> {
  const { progress, records, signal, terminal } = session;
  const { file, system } = options;
  const types = await typesOf(session, options);
  await using output = await openOutput(file, terminal.stdout, signal);
  if (!records.canRead) {
    progress.say(`${records.name} has no method read. The export claims the records, which restarts running actors.`);
  }
  const isWhole = options.types === undefined;
  await output.write(headerLine({ system, types, isWhole }, new Date()));
  const [incomplete, sending] = [new Findings(), new Findings()];
  const onMissing = (record: RecordId, page: RecordId) => {
    if (options.allowsMissingPages) return incomplete.add(record);
    const advice = "Restore it from a backup, or delete the list. To export all else, add --allow-missing-pages.";
    throw new Error(`${describeId(record)} needs the page ${describeId(page)}, which is missing. ${advice}`);
  };
  const totals = noTotals();
  const advance = progress.step("Exporting");
  for (const type of types) {
    for await (const batch of withPages(records, `${system}/${type}`, onMissing)) {
      await output.write(batch.map(recordLine).join(""));
      for (const entry of batch) addTo(totals, entry);
      for (const entry of batch.filter(hasSends)) sending.add(entry);
      advance(batch.length);
    }
  }
  await output.write(trailerLine(totals));
  await output.finish();
  if (incomplete.count > 0) progress.say(`Warning: pages of ${incomplete} are missing.`);
  if (sending.count > 0) {
    const when = isWhole
      ? "If nodes ran during the export"
      : "If nodes ran during the export, or it lacks a sender or a receiver";
    const advice = "Export all types while the nodes are stopped, or use a snapshot of the database.";
    progress.say(`Warning: sends are under way in ${sending}. ${when}, a restore can double or lose sends. ${advice}`);
  }
  const what = `${count(totals.records, "record")} with ${count(totals.alarms, "alarm")}`;
  progress.say(`Exported ${what} of ${system} from ${records.name}.`);
}

/** @throws Error if the names find nothing, so that a mistake gives no empty export */
async function typesOf({ progress, records }: Session, options: ExportOptions): Promise<readonly string[]> {
  const { system, types: named } = options;
  const types = named ?? (await records.types(system))?.filter((type) => !isPages(type));
  if (types === undefined) {
    throw new UsageError(`${records.name} cannot list its types. Name all of them: --types cart,singleton/billing,job`);
  }
  const empty: string[] = [];
  for (const type of types) if (!(await records.has(`${system}/${type}`))) empty.push(`${system}/${type}`);
  // Nodes have used the store under this name, so the system is empty and not mistyped.
  if (empty.length === types.length && (named !== undefined || !(await records.has(`${system}/~identity`)))) {
    const what = named === undefined ? `the system ${system}` : enumerate(empty);
    throw new Error(`${records.name} has no records of ${what}. ${await records.overview()}`);
  }
  if (named !== undefined && empty.length > 0) progress.say(`Warning: there are no records of ${enumerate(empty)}.`);
  return types;
}

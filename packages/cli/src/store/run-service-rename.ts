import { type OptionValues, UsageError } from "../command-line/command.js";
import { readSystem } from "./records/stored-form.js";
import { RunningNodes } from "./running-nodes.js";
import type { Session } from "./session.js";

/** Gives the records of a system to another service, by the service record of docs/reference/stored-form.md. @throws UsageError */
export function prepareServiceRename(values: OptionValues): (session: Session) => Promise<void> {
  const system = readSystem("system", values.system);
  const service = String(values["to-service"]);
  if (service.trim() === "") throw new UsageError("--to-service needs the option service of the backend");
  const other = ["from", "to", "to-system", "types", "merge"].find((name) => values[name]);
  if (other !== undefined) throw new UsageError(`--to-service cannot be combined with --${other}. Run two commands`);
  return async (session) => {
    const { progress, records } = session;
    const id = { collection: `${system}/~identity`, key: "service" };
    if (!(await records.has(id.collection)))
      throw new Error(`no node of ${system} has used ${records.name}. ${await records.overview()}`);
    await RunningNodes.requireNone(session, [system]);
    const [state] = await records.states([id]);
    const former = ownersIn(state).filter((name) => name !== service);
    await records.overwrite([id], { state: JSON.stringify({ format: 1, service, former }), alarms: [] });
    progress.say(`The records of ${system} in ${records.name} now belong to the service ${service}.`);
  };
}

/** The present and the former owners. They show a node that the records have not come from another database. */
function ownersIn(state: string | null | undefined): string[] {
  try {
    const { former = [], service } = JSON.parse(state ?? "{}");
    return [...former, service].filter((name) => typeof name === "string");
  } catch {
    // A damaged record is replaced.
    return [];
  }
}

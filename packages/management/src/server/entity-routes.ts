import type { Repair, SendRepair } from "@rollcall/cluster/internal";
import { requireAccess } from "../access/access.js";
import { clientOf } from "../access/client.js";
import { ManagementError } from "../management-error.js";
import type { EntityReport, RepairReport, SendRepairReport } from "../reports.js";
import { type Route, readBody } from "./route.js";

const REPAIRS: readonly (readonly [Repair | SendRepair, path: string, answers: string])[] = [
  ["restart", "restart", 'stops { "type", "key" }, so that it is loaded again'],
  ["fireAlarm", "fire-alarm", 'sets { "type", "key", "alarm" } to now'],
  ["deleteAlarm", "delete-alarm", 'deletes { "type", "key", "alarm" }'],
  ["deliverSend", "deliver-send", 'delivers { "type", "key", "send" } now, or again if it was rejected'],
  ["dropSend", "drop-send", 'deletes { "type", "key", "send" }, which cannot be undone'],
  ["erase", "erase", 'deletes the state and the alarms of { "type", "key" }, which cannot be undone'],
];

/** Keys are in the query or the body, because proxies and frameworks rewrite paths. */
export const ENTITY_ROUTES: readonly Route[] = [
  {
    method: "GET",
    path: "/keys",
    answers: "the busiest, slowest, largest and failing keys of each type of entities",
    access: "read",
    run: async ({ nodes }) => ({ report: await nodes.keys() }),
  },
  {
    method: "GET",
    path: "/entity",
    answers: "the entity ?type=…&key=…, without starting it; with the token and &values=true, its values",
    access: "read",
    async run({ nodes, options }, request) {
      const { query } = request;
      const [type, key] = ["type", "key"].map((name) => text(name, query.get(name))) as [string, string];
      const values = query.get("values") === "true";
      if (values) {
        await requireAccess("values", request, options);
        options.log("warn", { type, key, ...clientOf(request) }, "a client reads the values of an entity");
      }
      const report = (await nodes.operate({ operation: "inspect", type, key, values })) as EntityReport;
      // Repairs need the exact names of the alarms.
      return { report, verbatim: { alarms: report.alarms, values: report.values } };
    },
  },
  ...REPAIRS.map(([operation, path, answers]): Route => {
    const isOfAlarm = path.endsWith("alarm");
    const isOfSend = operation === "dropSend" || operation === "deliverSend";
    const example = {
      type: "show",
      key: "premiere",
      ...(isOfAlarm && { alarm: "expire" }),
      ...(isOfSend && { send: "ID" }),
      force: false,
    };
    return {
      method: "POST",
      path: `/entity/${path}`,
      answers,
      access: "change",
      async run({ nodes }, request, note) {
        const body = await readBody(request, example);
        const [type, key] = [text("type", body.type), text("key", body.key)];
        const alarm = isOfAlarm ? text("alarm", body.alarm) : "";
        const { force = false } = body;
        if (typeof force !== "boolean") throw new ManagementError("INVALID_REQUEST", "force has to be true or false.");
        const send = isOfSend ? text("send", body.send) : "";
        const named = isOfSend
          ? { type, key, repair: operation, send }
          : { type, key, repair: operation, ...(isOfAlarm && { alarm }) };
        note({ ...named, force });
        const asked = isOfSend ? { operation, send } : { operation, alarm };
        const applied = (await nodes.operate({ ...asked, type, key, force })) === true;
        note({ applied });
        return { report: { ...named, applied } satisfies RepairReport | SendRepairReport };
      },
    };
  }),
];

function text(name: string, value: unknown): string {
  if (typeof value === "string" && value !== "") return value;
  throw new ManagementError("INVALID_REQUEST", `The request needs ${name}, as a string that is not empty.`);
}

import { type Command, type OptionSpecs, type OptionValues, UsageError } from "../command-line/command.js";
import type { Terminal } from "../terminal/terminal.js";
import type { Session } from "./session.js";

const SYSTEM = { type: "string", short: "s", value: "NAME", help: "The name of the system. Required." } as const;
const WAIT = {
  type: "string",
  value: "SECONDS",
  help: "How long to wait for a store that is interrupted. Default: 30.",
} as const;

const MISSING_PAGES = { type: "boolean", help: "Continue although pages of lists are missing." } as const;

export const STORE_OPTIONS = {
  export: {
    system: SYSTEM,
    file: { type: "string", short: "f", value: "FILE", help: "Write this file instead of the standard output." },
    types: { type: "string", short: "t", value: "LIST", help: "Only these types, such as cart,singleton/billing,job." },
    "allow-missing-pages": MISSING_PAGES,
    wait: WAIT,
  },
  import: {
    system: { ...SYSTEM, help: "Import into this system instead of the one that was exported." },
    file: { type: "string", short: "f", value: "FILE", help: "Read this file instead of the standard input." },
    create: { type: "boolean", help: "Create the SQLite file or the tables if they are missing." },
    replace: { type: "boolean", help: "Overwrite records that differ, and delete those that are not in the file." },
    merge: { type: "boolean", help: "Keep records that are not in the file." },
    "allow-missing-pages": MISSING_PAGES,
    wait: WAIT,
  },
  rename: {
    system: SYSTEM,
    from: {
      type: "string",
      value: "TYPE",
      help: "The old name: cart, workers/mailbox, singleton/billing or job/report.",
    },
    to: { type: "string", value: "TYPE", help: "The new name, of the same kind." },
    "to-system": { type: "string", value: "NAME", help: "The new system; without --from and --to, for all types." },
    "to-service": {
      type: "string",
      value: "NAME",
      help: "Give the records of the system to this service of a backend.",
    },
    merge: { type: "boolean", help: "Continue although the new name has records with other keys." },
    types: {
      type: "string",
      short: "t",
      value: "LIST",
      help: "The types that send to it, if the store cannot list its types.",
    },
    wait: WAIT,
  },
} satisfies Record<string, OptionSpecs>;

const WHERE = `[where] is the store. Its default is the variable ROLLCALL_STORE, which keeps a password out of the arguments:

  postgres://app@10.0.0.7/shop?schema=actors&tablePrefix=rollcall
  mysql://app@10.0.0.7/shop
  mongodb://app@10.0.0.7/shop
  data/shop.db
  ./my-store.js

Exits with code 0 when it is done, with code 1 if it has failed or refused, and with code 2 for invalid arguments.`;

export type StoreName = keyof typeof STORE_OPTIONS;

type Run = (session: Session) => Promise<void>;

/** @param prepare checks the options. It loads its code on demand, which other commands do not need */
function storeCommand(
  name: StoreName,
  description: string,
  prepare: (values: OptionValues, terminal: Terminal) => Promise<Run>,
): Command {
  return {
    description: `${description}\n\n${WHERE}`,
    argument: "where",
    isArgumentOptional: true,
    options: STORE_OPTIONS[name],
    async run(values, terminal) {
      const where = String(values.where ?? terminal.env.ROLLCALL_STORE ?? "");
      if (where === "") throw new UsageError("the store is missing; give it as the argument, or in ROLLCALL_STORE");
      const waitMs = 1_000 * Number(values.wait ?? 30);
      if (!(waitMs >= 0)) throw new UsageError("--wait has to be a number of seconds, such as 30");
      const run = await prepare(values, terminal);
      const { runSession } = await import("./session.js");
      return runSession({ command: name, where, canCreate: values.create === true, waitMs, terminal }, run);
    },
  };
}

export const STORE_COMMANDS: Readonly<Record<StoreName, Command>> = {
  export: storeCommand(
    "export",
    `Exports entities, singletons and jobs with their alarms and lists. It reads one snapshot, so nodes may run meanwhile.
If the store has no snapshots, it fails when it meets sends while nodes run.
--file replaces an earlier export only when the new one is complete.`,
    async (values) => (await import("./run-export.js")).prepareExport(values),
  ),
  import: storeCommand(
    "import",
    `Stop all nodes that host stored types first. The command checks the whole file before it writes. It skips equal
records, and refuses if the store has different or further ones. After an interruption, run it again.`,
    async (values, terminal) => (await import("./run-import.js")).prepareImport(values, terminal),
  ),
  rename: storeCommand(
    "rename",
    `Stop all nodes that host stored types first. The command deletes a record only when its copy is durable, and never
overwrites a different one. After an interruption, run it again.`,
    async (values) =>
      values["to-service"] === undefined
        ? (await import("./run-rename.js")).prepareRename(values)
        : (await import("./run-service-rename.js")).prepareServiceRename(values),
  ),
};

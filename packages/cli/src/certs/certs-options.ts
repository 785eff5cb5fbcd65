import { isHost } from "@rollcall/core/internal";
import { type OptionSpecs, type OptionValues, UsageError } from "../command-line/command.js";

/** The options of `rollcall certs`, checked. */
export interface CertsOptions {
  /** The names and addresses of each node. The first one names its files. */
  readonly nodes: readonly (readonly string[])[];
  readonly folder: string;
  readonly days: number;
  readonly overwrite: boolean;
}

const DEFAULT_NODES = "localhost/127.0.0.1";
const DEFAULT_FOLDER = "certs";
const DEFAULT_DAYS = 30;
const MAX_DAYS = 3_650;

export const CERTS_OPTIONS = {
  nodes: {
    type: "string",
    short: "n",
    value: "LIST",
    help: `The nodes, separated by commas; names and addresses of one node by slashes. Default ${DEFAULT_NODES}.`,
  },
  out: { type: "string", short: "o", value: "FOLDER", help: `The folder for the files. Default ${DEFAULT_FOLDER}.` },
  days: {
    type: "string",
    short: "d",
    value: "N",
    help: `How many days the node certificates are valid. Default ${DEFAULT_DAYS}.`,
  },
  force: { type: "boolean", short: "f", help: "Replace existing node certificates." },
} satisfies OptionSpecs;

/** @throws UsageError that names the option */
export function readCertsOptions(values: OptionValues): CertsOptions {
  const text = (name: keyof typeof CERTS_OPTIONS, byDefault: string) => String(values[name] ?? byDefault);
  const days = Number(text("days", String(DEFAULT_DAYS)));
  if (!Number.isInteger(days) || days < 1 || days > MAX_DAYS) {
    throw new UsageError(`--days must be a whole number from 1 to ${MAX_DAYS}`);
  }
  const nodes = text("nodes", DEFAULT_NODES)
    .split(",")
    .map((node) => node.split("/").map((name) => name.trim()));
  const seen = new Set<string>();
  for (const names of nodes) {
    const bad = names.find((name) => !isHost(name));
    if (bad !== undefined) {
      throw new UsageError(`--nodes: "${bad}" is neither a host name nor an address (IPv6 without brackets)`);
    }
    const file = fileName(names);
    if (seen.has(file) || file === "ca") throw new UsageError(`--nodes: two sets of files would be named ${file}`);
    seen.add(file);
  }
  return { nodes, folder: text("out", DEFAULT_FOLDER), days, overwrite: values.force === true };
}

/** A node's file name without extension. Some file systems reject colons, which IPv6 addresses contain. */
export function fileName([first = "node"]: readonly string[]): string {
  return first.toLowerCase().replaceAll(":", "_");
}

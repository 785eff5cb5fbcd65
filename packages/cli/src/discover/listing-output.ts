import { type DiscoveryError, formatEndpoint, type Listing, type ServiceInstance } from "@rollcall/core";
import { count, indent } from "@rollcall/core/internal";
import type { Palette } from "../terminal/terminal.js";
import { columns, printable } from "../terminal/text.js";

/** Where a discovery looks, such as `{ server, database, key }`. It has no secrets. */
export type Source = Readonly<Record<string, string>>;

/** What `rollcall discover` reports. `listing` is the first one; later ones are `changed`. */
export type DiscoverEvent =
  | {
      readonly event: "listing";
      readonly discovery: string;
      readonly instances: Listing;
      /** If none is listed: those that fail their checks, or have stopped. */
      readonly takenOut?: Listing;
      readonly source?: Source;
    }
  | { readonly event: "changed"; readonly added: Listing; readonly removed: Listing; readonly instances: Listing }
  | { readonly event: "failed"; readonly code: string; readonly message: string; readonly retryInMs: number }
  | { readonly event: "recovered"; readonly instances: Listing }
  | {
      readonly event: "announced" | "withdrawn";
      readonly discovery: string;
      readonly instance: ServiceInstance;
      readonly source?: Source;
    };

/** One line per event. */
export function eventAsJson(event: DiscoverEvent, at: Date): string {
  // JSON leaves some control characters as they are.
  return `${printable(JSON.stringify({ ...event, at: at.toISOString() }))}\n`;
}

/** Text for a terminal. All that comes from the registry is made {@link printable}. */
export function eventAsText(event: DiscoverEvent, at: Date, paint: Palette, whenEmpty: string): string {
  const time = paint("dim", at.toTimeString().slice(0, 8));
  const looked = "source" in event && event.source ? `${paint("dim", printable(sourceAsText(event.source)))}\n` : "";
  switch (event.event) {
    case "listing": {
      const { discovery, instances, takenOut } = event;
      const tableOf = (listing: Listing) => `\n${indent(table(listing, paint), "  ")}`;
      const why = takenOut
        ? `The service exists, but these instances fail their checks, or have stopped:\n${tableOf(takenOut)}`
        : whenEmpty;
      const listed = instances.length === 0 ? "no instances" : count(instances.length, "instance");
      return `${printable(discovery)} lists ${listed}.\n${instances.length === 0 ? why : tableOf(instances)}\n${looked && `\n${looked}`}`;
    }
    case "changed": {
      const lines = [
        ...event.removed.map((instance) => paint("red", `- ${line(instance)}`)),
        ...event.added.map((instance) => paint("green", `+ ${line(instance)}`)),
      ];
      return `${lines.map((text) => `${time}  ${text}\n`).join("")}`;
    }
    case "failed":
      return `${time}  ${paint("yellow", "!")} ${describe(event)} Next attempt in ${Math.ceil(event.retryInMs / 1000)} s.\n`;
    case "recovered":
      return `${time}  The listing can be read again: ${count(event.instances.length, "instance")}.\n`;
    case "announced":
      return `${printable(event.discovery)} lists ${line(event.instance)} until Ctrl-C.\n${looked}`;
    case "withdrawn":
      return `${line(event.instance)} is withdrawn.\n`;
  }
}

/** The adapter's own message, and the code by which the documentation explains it. */
export function describe({ code, message }: Pick<DiscoveryError, "message"> & { readonly code: string }): string {
  return `${printable(message.trim())} (${code})`;
}

function table(instances: Listing, paint: Palette): string {
  const rows = instances.map(cells).sort(([a = ""], [b = ""]) => a.localeCompare(b, "en", { numeric: true }));
  const heading = ["ADDRESS", "ID", "METADATA"];
  const used = heading.flatMap((_, at) => (rows.some((row) => row[at] !== "") ? [at] : []));
  const shown = [heading.map((text) => paint("dim", text)), ...rows].map((row) => used.map((at) => row[at] ?? ""));
  return columns(shown).join("\n");
}

function line(instance: ServiceInstance): string {
  return cells(instance).join("  ").trimEnd();
}

function cells({ id = "", metadata = {}, ...endpoint }: ServiceInstance): string[] {
  const fields = Object.entries(metadata).map(([name, value]) => `${name}=${value}`);
  return [formatEndpoint(endpoint), id, fields.join(" ")].map(printable);
}

/** Leaves out what is not set, and joins lists. */
export function sourceOf(facts: Readonly<Record<string, unknown>>): Source {
  const known = Object.entries(facts).filter(([, value]) => value !== undefined && String(value) !== "");
  return Object.fromEntries(known.map(([name, value]) => [name, String(value)]));
}

/** One sentence. */
export function sourceAsText(source: Source): string {
  const facts = Object.entries(source).map(([name, value]) => `${name} ${value}`);
  return `Looked at ${facts.join(", ")}.`;
}

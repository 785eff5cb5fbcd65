import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { canonicalHost, decodeText } from "@rollcall/core";

const FILE = process.platform === "win32" ? `${process.env.SystemRoot}\\System32\\drivers\\etc\\hosts` : "/etc/hosts";

/** The addresses of a name in the hosts file of this machine, see hosts(5). */
export function hostsFileAddresses(name: string, types: readonly string[]): string[] {
  const wanted = canonicalHost(name);
  const text = read().toLowerCase();
  // Files that block advertising have a hundred thousand lines.
  const lines = text.includes(wanted) ? text.split(/\r\n|\n|\r/).filter((line) => line.includes(wanted)) : [];
  return lines.flatMap((line) => {
    const [address = "", ...names] = line.replace(/#.*/, "").trim().split(/\s+/);
    const type = { 4: "A", 6: "AAAA" }[isIP(address)] ?? "";
    return types.includes(type) && names.map(canonicalHost).includes(wanted) ? address : [];
  });
}

function read(): string {
  try {
    return decodeText(readFileSync(FILE));
  } catch {
    // The system's resolver also does without a file that it cannot read.
    return "";
  }
}

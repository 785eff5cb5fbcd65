import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";

export const RULES = fileURLToPath(
  new URL("../../../packages/management/prometheus/rollcall.rules.yaml", import.meta.url),
);

/** The rules with seconds in place of minutes. */
export async function hastyRules(): Promise<string> {
  const rules = await readFile(RULES, "utf8");
  return rules
    .replaceAll(/for: \d+m/g, "for: 1s")
    .replaceAll(/\[\d+m\]/g, "[10s]")
    .replaceAll(/offset \d+m/g, "offset 10s");
}

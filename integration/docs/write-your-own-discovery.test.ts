import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

// The page says that its smallest plugin passes the conformance suite.
const examples = examplesIn(readFileSync(join(REPOSITORY, "docs/discovery/write-your-own.md"), "utf8"));
const plugin = examples.find(({ code }) => code.includes("export function fileDiscovery"))?.code;
const suite = examples.find(({ code }) => code.includes("discoveryConformance("))?.code;
if (plugin === undefined || suite === undefined) throw new Error("The page has no plugin or no conformance suite.");

const folder = join(REPOSITORY, "integration/.cache/guide");
mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, "file-discovery.ts"), plugin);
writeFileSync(
  join(folder, "file-discovery.suite.ts"),
  `import { fileDiscovery } from "./file-discovery.ts";\n${suite}`,
);
await import(join(folder, "file-discovery.suite.ts"));

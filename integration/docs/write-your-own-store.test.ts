import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

// Runs the conformance suite of the page with the store of the page.
const examples = examplesIn(readFileSync(join(REPOSITORY, "docs/extending/other-plugins.md"), "utf8"));
const store = examples.find(({ code }) => code.includes("export function fileStore"))?.code;
const suite = examples.find(({ code }) => code.includes("storeConformance("))?.code;
if (store === undefined || suite === undefined) throw new Error("The page has no store or no conformance suite.");

const folder = join(REPOSITORY, "integration/.cache/guide");
mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, "file-store.ts"), store);
writeFileSync(join(folder, "file-store.suite.ts"), `import { fileStore } from "./file-store.ts";\n${suite}`);
await import(join(folder, "file-store.suite.ts"));

import { readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { exampleModule } from "./support/example-module.ts";

// Runs the test that the page shows, with vitest instead of node:test.
const extension = exampleModule("extending/other-plugins", "defineExtension({");
const test = exampleModule("extending/other-plugins", 'from "node:test"');
const code = readFileSync(test, "utf8").replace('from "node:test"', 'from "vitest"');
writeFileSync(test, `import { onlineUsers } from "./${basename(extension)}";\n${code}`);
await import(test);

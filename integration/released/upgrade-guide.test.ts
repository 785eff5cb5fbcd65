import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { run } from "../harness/servers/run.ts";
import { TODAY } from "./support/released-packages.ts";

// `npm run check -- examples` compiles the example, and `programs/test-doubles.ts` applies it to whole doubles.
it("an actor uses the double of its context after the step in the upgrade guide", async () => {
  const examples = examplesIn(readFileSync(join(TODAY.folder, "integration/released/README.md"), "utf8"));
  const input = examples.find(({ code }) => code.includes("override get context"))?.code ?? "";
  expect(await run([process.execPath, "--input-type=module-typescript"], { cwd: TODAY.folder, input })).toMatch(/true/);
});

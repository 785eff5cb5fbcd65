import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { replay } from "./support/transcript.js";

const FOLDER = join(import.meta.dirname, "transcripts");

// To write the outputs anew, run this file with `--update`, and read the difference.
it.each(readdirSync(FOLDER))("the cluster record behaves as the transcript %s says", async (name) => {
  const path = join(FOLDER, name);
  await expect(replay(readFileSync(path, "utf8"))).toMatchFileSnapshot(path);
});

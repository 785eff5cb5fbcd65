import { readdirSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { asJson, fixturesOf, fromLines, textIn } from "./support/fixtures.ts";
import { today } from "./support/packages.ts";
import { type Header, readScene } from "./support/scenes.ts";
import type { Entry } from "./support/simulated-world.ts";

for (const fixture of fixturesOf("scenes")) {
  describe(`the records that a crash of ${fixture.commit} has left`, () => {
    for (const file of readdirSync(fixture.folder)) {
      it(`open whole, and their work is finished once, in ${file}`, async () => {
        const [header, ...dump] = fromLines(textIn(fixture, file)) as [Header, ...Entry[]];
        const { complaints, found, identity } = await readScene(today, file.replace(/\..*/, ""), header, dump);
        expect(asJson(found)).toEqual(header.expected);
        expect(complaints).toEqual([]);
        const stored = dump.find(
          (entry) => "state" in entry && entry.collection.endsWith("/~identity") && entry.key === "id",
        );
        if (stored !== undefined) expect(stored).toMatchObject({ state: identity });
      });
    }
  });
}

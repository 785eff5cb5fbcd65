import { readFile } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { TIMING_DEFAULTS } from "../src/harness.js";
import { registryHarness } from "./support/registry-harness.js";

const readme = await readFile(new URL("../README.md", import.meta.url), "utf8");

describe("the README", () => {
  it("documents every member of a backend", async () => {
    const backend = { ...(await registryHarness().open()), dispose() {} };
    for (const member of Object.keys(backend))
      expect(readme).toMatch(new RegExp(`^\\| \`${member}\\(.*\\)\` \\|`, "m"));
  });

  it("documents the defaults of the time limits", () => {
    for (const [name, value] of Object.entries(TIMING_DEFAULTS)) {
      expect(readme).toMatch(new RegExp(`^\\| \`${name}\` \\| .* \\| ${value} \\|$`, "m"));
    }
  });
});

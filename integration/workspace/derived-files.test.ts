import { expect, it } from "vitest";
import { outdatedFiles } from "../../scripts/lib/derived-files.ts";
import { Fixture } from "./fixture.ts";

it("the manifest of a new adapter gives its references, the dependencies of the root and the changeset", () => {
  const dependencies = { "@rollcall/core": "^1.0.0", client: "^3.0.0" };
  using fixture = new Fixture({
    "package.json": JSON.stringify({ name: "rollcall", dependencies: { unused: "^1.0.0" } }),
    "tsconfig.packages.json": "{}",
    ".changeset/first-release.md": "---\n---\n\nThe first release.\n",
    "packages/core/package.json": JSON.stringify({ name: "@rollcall/core" }),
    "packages/core/tsconfig.json": JSON.stringify({ references: [] }),
    "adapters/new/package.json": JSON.stringify({ name: "@rollcall/new", dependencies }),
    "adapters/new/tsconfig.json": JSON.stringify({ references: [{ path: "../other" }] }),
  });
  const outdated = outdatedFiles(fixture.root);
  const read = ([file, text]: [string, string]) => [file, file.endsWith(".json") ? JSON.parse(text) : text];
  expect(Object.fromEntries([...outdated].map(read))).toEqual({
    "package.json": { name: "rollcall", dependencies: { client: "^3.0.0" } },
    "tsconfig.packages.json": { references: [{ path: "packages/core" }, { path: "adapters/new" }] },
    "adapters/new/tsconfig.json": { references: [{ path: "../../packages/core" }] },
    ".changeset/first-release.md": '---\n"@rollcall/core": minor\n"@rollcall/new": minor\n---\n\nThe first release.\n',
  });
  for (const [file, text] of outdated) fixture.write(file, text);
  expect(outdatedFiles(fixture.root).size).toBe(0);
});

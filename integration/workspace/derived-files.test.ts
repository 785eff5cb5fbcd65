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

it("after a new version of core, the packages that share it need exactly it, and adapters need at least it", () => {
  const core = (range: string) => ({ "@rollcall/core": range });
  const manifests = {
    "packages/core": { name: "@rollcall/core", version: "0.3.1" },
    "packages/cluster": { name: "@rollcall/cluster", version: "0.3.1", dependencies: core("^0.1.0") },
    "adapters/new": { name: "@rollcall/new", version: "0.1.0", peerDependencies: core(">=0.1.0 <1") },
  };
  using fixture = new Fixture({
    "package.json": "{}",
    "tsconfig.packages.json": "{}",
    ".changeset/config.json": JSON.stringify({ fixed: [["@rollcall/core", "@rollcall/cluster"]] }),
    "packages/core/src/version.ts": "",
  });
  for (const [folder, manifest] of Object.entries(manifests)) {
    fixture.write(`${folder}/package.json`, JSON.stringify(manifest));
    fixture.write(`${folder}/tsconfig.json`, "{}");
  }
  const outdated = outdatedFiles(fixture.root);
  const read = (folder: string) => JSON.parse(outdated.get(`${folder}/package.json`) ?? "{}");
  expect(read("packages/cluster").dependencies).toEqual(core("0.3.1"));
  expect(read("adapters/new").peerDependencies).toEqual(core(">=0.3.1 <1"));
  expect(outdated.get("packages/core/src/version.ts")).toContain('= "0.3.1";');
});

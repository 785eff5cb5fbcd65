import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { FIRST_RELEASE } from "../lib/derived-files.ts";
import { filesOf, workspacePackages } from "../lib/workspace.ts";
import { runIn } from "./commands.ts";

/** The changesets that no version contains yet, relative to the root. */
export function pendingChangesets(root: string): string[] {
  return filesOf(root, ".changeset/*.md").filter((file) => file !== ".changeset/README.md");
}

/** Turns the changesets into versions and changelogs. */
export function version(root: string): void {
  const pending = pendingChangesets(root);
  if (pending.length === 0) {
    console.log("There is no changeset, so all versions stay.");
  } else if (!pending.includes(FIRST_RELEASE)) {
    runIn(root, "npm", "exec", "--no", "--", "changeset", "version");
    // Changesets leaves a range alone while it holds, but an adapter may now import what only the new core has.
    runIn(root, process.execPath, "scripts/derive.ts");
    // The lock file repeats the versions and ranges of the packages.
    runIn(root, "npm", "install", "--package-lock-only", "--ignore-scripts");
  } else if (pending.length === 1) {
    writeFirstChangelogs(root);
  } else {
    throw new Error(`The first release has one changeset. Move the text of the other ones into ${FIRST_RELEASE}.`);
  }
}

/** The first release has the versions of the manifests. Changesets would raise them, as if they were published. */
function writeFirstChangelogs(root: string): void {
  const changeset = join(root, FIRST_RELEASE);
  const text = readFileSync(changeset, "utf8").replace(/^---\n[\s\S]*?---\n+/, "");
  for (const { folder, manifest } of workspacePackages(root)) {
    writeFileSync(join(root, folder, "CHANGELOG.md"), `# ${manifest.name}\n\n## ${manifest.version}\n\n${text}`);
  }
  rmSync(changeset);
  console.log("Wrote the changelogs of the first release. The versions stay as they are in the manifests.");
}

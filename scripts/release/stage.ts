import { cpSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { WorkspacePackage } from "../lib/workspace.ts";
import { runIn } from "./commands.ts";
import { type Source, withAbsoluteLinks, withAbsolutePages } from "./links.ts";

/**
 * Copies a package into the folder `copy`, in the form in which it is published: its manifest names its source, and its
 * links work outside the repository.
 *
 * @throws Error if the package is not built
 */
export function stage(root: string, { folder, manifest }: WorkspacePackage, copy: string, source: Source): void {
  cpSync(join(root, folder), copy, { recursive: true, filter: (path) => basename(path) !== "node_modules" });
  runIn(copy, process.execPath, join(root, "scripts/require-build.cjs"));

  // npm accepts provenance only if this is the repository that publishes.
  const repository = { type: "git", url: `git+${source.repository}.git`, directory: folder };
  const stamped = { ...manifest, repository, gitHead: source.commit };
  writeFileSync(join(copy, "package.json"), `${JSON.stringify(stamped, undefined, 2)}\n`);

  const rewrite = (pattern: string, change: (text: string) => string) => {
    for (const file of globSync(pattern, { cwd: copy })) {
      writeFileSync(join(copy, file), change(readFileSync(join(copy, file), "utf8")));
    }
  };
  rewrite("*.md", (text) => withAbsoluteLinks(text, folder, source));
  rewrite("**/*.{d.ts,d.cts,yaml}", (text) => withAbsolutePages(text, source));
}

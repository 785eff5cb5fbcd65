import type { Manifest } from "../lib/workspace.ts";
import { git } from "./commands.ts";

/** The name of a version's tag, as Changesets writes it. */
export const tagOf = ({ name, version }: Manifest) => `${name}@${version}`;

/** The names of the tags that a remote has. */
export function remoteTags(root: string, remote: string): Set<string> {
  return new Set(
    git(root, "ls-remote", "--tags", "--refs", remote).map((line) => line.replace(/^.*?refs\/tags\//, "")),
  );
}

/**
 * Creates tags on a remote, and fetches them. They are lightweight tags, which need no Git identity.
 *
 * @param commits by the name of their tag
 */
export function pushTags(root: string, remote: string, commits: ReadonlyMap<string, string>): void {
  if (commits.size === 0) return;
  git(root, "push", "--atomic", remote, ...[...commits].map(([tag, commit]) => `${commit}:refs/tags/${tag}`));
  git(root, "fetch", "--tags", remote);
}

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type WorkspacePackage, workspacePackages } from "../lib/workspace.ts";
import { Archives } from "./archives.ts";
import { git, runIn } from "./commands.ts";
import { NpmRegistry, ORGANISATION, PublishError } from "./npm-registry.ts";
import { inPublishingOrder, neededBy } from "./order.ts";
import { pushTags, remoteTags, tagOf } from "./tags.ts";
import { pendingChangesets } from "./version.ts";

export interface PackOptions {
  /** The web address of the repository, without a final `/`. */
  readonly repository: string;
  /** The folder that gets the archives. */
  readonly archives: string;
}

export interface PublishOptions {
  /** The URL of the npm registry, without a final `/`. */
  readonly registry: string;
  /** The folder that {@link pack} has filled. */
  readonly archives: string;
  /** The Git remote that gets the tags. */
  readonly remote: string;
}

/** Writes an archive of each built package. It needs neither the registry nor credentials. */
export function pack(root: string, { repository, archives: folder }: PackOptions): void {
  const commit = releasedCommit(root);
  const archives = new Archives(folder);
  const packages = publicPackages(root);
  for (const pkg of packages) archives.add(root, pkg, { repository, commit });
  console.log(`Packed ${packages.length} packages.`);
}

/**
 * Publishes the versions that the registry lacks, and pushes the tags that the remote lacks. The registry and the remote
 * hold all state, so a run in another clone, or of a later commit, finishes a run that has failed.
 *
 * This function runs with the right to publish. So it needs no build and no installed module, and runs no code from an archive.
 */
export async function publish(
  root: string,
  { registry: url, archives: folder, remote }: PublishOptions,
): Promise<void> {
  const commit = releasedCommit(root);
  const registry = new NpmRegistry(url);
  const packages = inPublishingOrder(publicPackages(root));
  const existingTags = remoteTags(root, remote);
  const history = git(root, "rev-list", "HEAD");

  const missing: WorkspacePackage[] = [];
  const newTags = new Map<string, string>();
  for (const pkg of packages) {
    const listed = await registry.find(pkg.manifest);
    if (listed === undefined) missing.push(pkg);
    const tag = tagOf(pkg.manifest);
    if (existingTags.has(tag)) continue;
    const publishedFrom = listed === undefined ? commit : (listed.gitHead ?? "");
    if (!history.includes(publishedFrom)) {
      throw new Error(`${tag} was not published from a commit of this history. Push the tag ${tag} by hand.`);
    }
    newTags.set(tag, publishedFrom);
  }

  // A wrong archive stops the release before its first package.
  const archives = new Archives(folder);
  const checked = missing.map((pkg) => ({ pkg, file: archives.checkedFileOf(pkg, commit) }));
  for (const [done, { pkg, file }] of checked.entries()) {
    for (const { manifest } of neededBy(pkg, missing)) await registry.untilListed(manifest);
    try {
      registry.publish(file);
    } catch (cause) {
      const left = `${missing.length - done} of ${packages.length} packages are left`;
      const advice = adviceFor(cause instanceof PublishError ? cause.code : undefined);
      throw new Error(`npm has not published ${pkg.manifest.name}, and ${left}.\n${advice}`, { cause });
    }
  }
  pushTags(root, remote, newTags);
  console.log(`Published ${missing.length} of ${packages.length} packages, and pushed ${newTags.size} tags.`);
}

/** Does all that {@link publish} needs in the owner's terminal. Trusted publishing cannot create a package. */
export async function publishFirst(
  root: string,
  options: Omit<PackOptions & PublishOptions, "archives">,
): Promise<void> {
  // Refuse before the login and the build, which take time.
  releasedCommit(root);
  const registry = new NpmRegistry(options.registry);
  registry.logIn(root);
  registry.requireOwnScope(root);
  // Tests build beforehand: a build during the tests would change the files that they use.
  if (process.env.ROLLCALL_BUILT === undefined) runIn(root, "npm", "run", "--silent", "build");
  const archives = mkdtempSync(join(tmpdir(), "rollcall-archives-"));
  try {
    pack(root, { ...options, archives });
    await publish(root, { ...options, archives });
  } finally {
    rmSync(archives, { recursive: true, force: true });
  }
}

/** @param code the code with which npm has refused a package */
function adviceFor(code: string | undefined): string {
  const resuming = "run the same command again. It continues with that package.";
  if (code === "E429") return `npm limits how many packages an account publishes in a while. Wait, and ${resuming}`;
  // npm responds with 404, too, if the account may not publish in a scope.
  if (code === "E403" || code === "E404") {
    return (
      `${code} is not a rate limit. Check that the organisation ${ORGANISATION} exists, and that your account may publish ` +
      `in it. A workflow has to be the trusted publisher of the package. Then ${resuming}`
    );
  }
  return `Remove the cause that npm has printed, and ${resuming}`;
}

function publicPackages(root: string): WorkspacePackage[] {
  return workspacePackages(root).filter(({ manifest }) => manifest.private !== true);
}

/** @throws Error if the working tree is not ready to be published */
function releasedCommit(root: string): string {
  const pending = pendingChangesets(root);
  if (pending.length > 0) {
    throw new Error(
      `No version contains ${pending.join(", ")}. Run npm run release -- version, and commit the result.`,
    );
  }
  const changes = git(root, "status", "--porcelain");
  if (changes.length > 0) throw new Error(`Commit or remove these changes first:\n${changes.join("\n")}`);
  return git(root, "rev-parse", "HEAD").join("");
}

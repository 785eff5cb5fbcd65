import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Manifest, WorkspacePackage } from "../lib/workspace.ts";
import type { Source } from "./links.ts";
import { stage } from "./stage.ts";

/** A folder with one archive for each package. It is all that passes from the job that builds to the job that publishes. */
export class Archives {
  readonly #folder: string;

  constructor(folder: string) {
    // npm would take a relative path such as `archives/core.tgz` for a repository on GitHub.
    this.#folder = resolve(folder);
  }

  /** Packs a package in the form in which it is published. @throws Error if the package is not built */
  add(root: string, pkg: WorkspacePackage, source: Source): void {
    mkdirSync(this.#folder, { recursive: true });
    const copy = mkdtempSync(join(tmpdir(), "rollcall-release-"));
    try {
      stage(root, pkg, copy, source);
      const args = ["pack", "--ignore-scripts", "--loglevel=warn", "--pack-destination", this.#folder];
      const written = execFileSync("npm", args, { cwd: copy, encoding: "utf8" }).trim();
      renameSync(join(this.#folder, written), this.#fileOf(pkg));
    } finally {
      rmSync(copy, { recursive: true, force: true });
    }
  }

  /**
   * The file to publish for a package. npm publishes whatever name and version an archive contains, so this method
   * compares them with the manifest in the repository.
   *
   * @throws Error if the archive is missing, or is of another package, version or commit
   */
  checkedFileOf(pkg: WorkspacePackage, commit: string): string {
    const file = this.#fileOf(pkg);
    const advice = "Run npm run release -- pack on this commit.";
    if (!existsSync(file)) throw new Error(`${file} is missing. ${advice}`);
    const text = execFileSync("tar", ["-xzOf", file, "package/package.json"], { encoding: "utf8" });
    const { name, version, gitHead } = JSON.parse(text) as Manifest & { gitHead?: string };
    const [found, expected] = [
      `${name}@${version} of ${gitHead}`,
      `${pkg.manifest.name}@${pkg.manifest.version} of ${commit}`,
    ];
    if (found !== expected) throw new Error(`${file} contains ${found}, and not ${expected}. ${advice}`);
    return file;
  }

  #fileOf({ shortName }: WorkspacePackage): string {
    return join(this.#folder, `${shortName}.tgz`);
  }
}

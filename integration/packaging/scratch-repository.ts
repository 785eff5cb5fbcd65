import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { inject } from "vitest";
import { FIRST_RELEASE } from "../../scripts/lib/derived-files.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { pendingChangesets } from "../../scripts/release/version.ts";
import { run } from "./npm.ts";
import { environmentOf } from "./user.ts";

const FILES = [".changeset", ".gitignore", ".npmrc", "package.json", "package-lock.json", "tsconfig.packages.json"];
const FOLDERS = ["scripts", "packages", "adapters"];
const IDENTITY = ["-c", "user.name=Owner", "-c", "user.email=owner@example.org"];

/**
 * A built copy of this repository before its first release, with a bare remote. Its user has no Git identity, and has
 * only the npm settings of {@link configureNpm}, so the registry and the credentials of the machine play no part.
 */
export class ScratchRepository {
  readonly #home = mkdtempSync(join(inject("home"), "release-"));
  readonly folder = join(this.#home, "clone");
  readonly archives = join(this.#home, "archives");
  readonly #env = {
    ...Object.fromEntries(Object.entries(environmentOf(this.#home)).filter(([name]) => !/^(GIT|ACTIONS)_/.test(name))),
    GIT_CONFIG_NOSYSTEM: "1",
    npm_config_globalconfig: join(this.#home, "no-npmrc"),
    npm_config_update_notifier: "false",
  };

  static async create(): Promise<ScratchRepository> {
    const scratch = new ScratchRepository();
    const { folder } = scratch;
    mkdirSync(folder);
    for (const name of [...FILES, ...FOLDERS]) {
      const filter = (path: string) => basename(path) !== "node_modules";
      cpSync(join(REPOSITORY, name), join(folder, name), { recursive: true, filter });
    }
    for (const file of pendingChangesets(folder)) if (file !== FIRST_RELEASE) rmSync(join(folder, file));
    if (!existsSync(join(folder, FIRST_RELEASE))) scratch.write(FIRST_RELEASE, "---\n---\n\nThe first release.\n");
    // Commands in the clone find the development tools in the folder above it.
    symlinkSync(join(REPOSITORY, "node_modules"), join(scratch.#home, "node_modules"));
    await scratch.git("init", "--bare", "../remote.git");
    await scratch.git("init", "--initial-branch=main");
    await scratch.git("config", "user.useConfigOnly", "true");
    await scratch.git("remote", "add", "origin", "../remote.git");
    await scratch.commit();
    return scratch;
  }

  write(file: string, text: string): void {
    writeFileSync(join(this.folder, file), text);
  }

  configureNpm(...lines: string[]): void {
    writeFileSync(join(this.#home, ".npmrc"), `${lines.join("\n")}\n`);
  }

  /** Commits and pushes all changes. @returns the commit */
  async commit(): Promise<string> {
    await this.git("add", "--all");
    await this.git(...IDENTITY, "commit", "--quiet", "--allow-empty", "--message=change");
    await this.git("push", "origin", "main");
    return this.git("rev-parse", "HEAD");
  }

  /** The commits of the remote's tags, by the name of the tag. */
  async remoteTags(): Promise<Record<string, string>> {
    const lines = await this.git("ls-remote", "--tags", "origin");
    return Object.fromEntries(
      [...lines.matchAll(/^(\w+)\trefs\/tags\/(.+)$/gm)].map(([, commit, tag]) => [tag, commit]),
    );
  }

  async git(...args: string[]): Promise<string> {
    return (await run(this.folder, "git", args, this.#env)).stdout.trim();
  }

  /** Runs `npm run release`. @returns its standard output */
  async release(...args: string[]): Promise<string> {
    return (await run(this.folder, "npm", ["run", "release", "--", ...args], this.#env)).stdout;
  }

  /** Publishes the archives as the workflow does: from a new clone, without modules or a build. @returns the standard output */
  async publish(registry: string): Promise<string> {
    // Not below the home folder, where the clone would find the development tools.
    const clone = mkdtempSync(join(inject("home"), "publisher-"));
    await this.git("clone", "--quiet", "--branch=main", join(this.#home, "remote.git"), clone);
    const args = ["scripts/release.ts", "publish", "--registry", registry, "--archives", this.archives];
    return (await run(clone, process.execPath, args, this.#env)).stdout;
  }
}

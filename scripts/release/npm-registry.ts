import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type Manifest, SCOPE } from "../lib/workspace.ts";
import { runIn } from "./commands.ts";

/** npm can take minutes to list a version that it has accepted. */
const LISTED_WITHIN_MS = 900_000;
const ASK_AGAIN_MS = 5_000;
const REQUEST_TIMEOUT_MS = 60_000;

/** What a registry knows about a version. */
interface Listed {
  /** The commit from which the version was published. */
  readonly gitHead?: string;
}

/** An npm registry, whose packages are public. */
export class NpmRegistry {
  readonly #url: string;

  /** @param url without a final `/` */
  constructor(url: string) {
    this.#url = url;
  }

  /**
   * @returns undefined if the registry does not list this version
   * @throws Error if the registry does not say whether it has the package
   */
  async find({ name, version }: Manifest): Promise<Listed | undefined> {
    const url = `${this.#url}/${name.replace("/", "%2f")}`;
    const response = await fetch(url, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) }).catch((cause: Error) => {
      throw new Error(`${url} does not respond: ${cause.cause ?? cause}`, { cause });
    });
    const body = await response.text();
    if (response.status === 404) return undefined;
    if (!response.ok) throw new Error(`${url} responds with ${response.status}. Run the command again later.`);
    return (JSON.parse(body) as { versions?: Record<string, Listed> }).versions?.[version];
  }

  /** @throws Error if the registry does not list the version within a quarter of an hour */
  async untilListed(manifest: Manifest, askAgainMs = ASK_AGAIN_MS): Promise<void> {
    const deadline = performance.now() + LISTED_WITHIN_MS;
    while ((await this.find(manifest)) === undefined) {
      if (performance.now() > deadline) {
        throw new Error(`${this.#url} does not list ${manifest.name} yet. Run the command again when it does.`);
      }
      await pause(askAgainMs);
    }
  }

  /** Lets the user log in, unless the session of the last login still holds. npm ends a session after two hours. */
  logIn(folder: string): void {
    if (spawnSync("npm", ["whoami", ...this.#target], { cwd: folder }).status === 0) return;
    runIn(folder, "npm", "login", ...this.#target);
  }

  /**
   * Publishes an archive, with the credentials in the settings of npm.
   *
   * @param archive an absolute path
   */
  publish(archive: string): void {
    // npm reads `.npmrc` in the folder in which it runs, so it must not run among files that another job has made.
    const empty = mkdtempSync(join(tmpdir(), "rollcall-publish-"));
    try {
      runIn(empty, "npm", "publish", archive, "--ignore-scripts", ...this.#target);
    } finally {
      rmSync(empty, { recursive: true, force: true });
    }
  }

  /** A registry for the scope, as `npm run registry` sets one, would win over `--registry`. */
  get #target(): string[] {
    return [`--registry=${this.#url}/`, `--${SCOPE.slice(0, -1)}:registry=${this.#url}/`];
  }
}

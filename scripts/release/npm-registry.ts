import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type Manifest, SCOPE } from "../lib/workspace.ts";
import { runIn } from "./commands.ts";

/** npm can take minutes to list a version that it has accepted. */
const LISTED_WITHIN_MS = 900_000;
const ASK_AGAIN_MS = 5_000;
const REQUEST_TIMEOUT_MS = 60_000;

/** The organisation on npm that owns the scope. */
export const ORGANISATION = SCOPE.slice(1, -1);

/** npm has not published an archive, and has printed why. */
export class PublishError extends Error {
  /** npm's own code, such as `E429`. It is undefined if npm has logged none. */
  readonly code: string | undefined;

  constructor(code: string | undefined, options: ErrorOptions) {
    super("npm publish has failed.", options);
    this.code = code;
  }
}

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
    // This process is blocked while npm runs, so it would miss that the registry closes a kept connection.
    const options = { headers: { connection: "close" }, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) };
    const response = await fetch(url, options).catch((cause: Error) => {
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
    if (this.#ask(folder, "whoami") === undefined) runIn(folder, "npm", "login", ...this.#target);
  }

  /**
   * Checks that the user who has logged in is a member of the organisation. If the registry does not list the members,
   * the check only warns, because not every registry has organisations, and not every token may read them.
   *
   * @throws Error if the user is not among the members
   */
  requireOwnScope(folder: string): void {
    const user = this.#ask(folder, "whoami");
    const members = this.#ask(folder, "org", "ls", ORGANISATION, "--json");
    if (user === undefined || members === undefined) {
      console.warn(`${this.#url} does not list the members of the organisation ${ORGANISATION}. It may not exist.`);
    } else if (!Object.hasOwn(JSON.parse(members), user)) {
      throw new Error(
        `The scope @${ORGANISATION} does not belong to ${user}. Log in as a member of the organisation ${ORGANISATION}. ` +
          "If that organisation is not yours, the packages need another scope.",
      );
    }
  }

  /**
   * Publishes an archive, with the credentials in the settings of npm.
   *
   * @param archive an absolute path
   * @throws PublishError
   */
  publish(archive: string): void {
    // npm reads `.npmrc` in the folder in which it runs, so it must not run among files that another job has made.
    const empty = mkdtempSync(join(tmpdir(), "rollcall-publish-"));
    try {
      runIn(empty, "npm", "publish", archive, "--ignore-scripts", `--logs-dir=${empty}`, ...this.#target);
    } catch (cause) {
      // npm needs the terminal to ask for the second factor, so its code comes from its log. The folder stays, because
      // npm has told the user to read that log.
      const logs = readdirSync(empty).filter((file) => file.endsWith(".log"));
      const log = logs.map((file) => readFileSync(join(empty, file), "utf8")).join("\n");
      throw new PublishError(/^\d+ error code (\w+)$/m.exec(log)?.[1], { cause });
    }
    rmSync(empty, { recursive: true, force: true });
  }

  /** @returns what a command of npm prints, or undefined if the command fails */
  #ask(folder: string, ...args: string[]): string | undefined {
    const { status, stdout } = spawnSync("npm", [...args, ...this.#target], { cwd: folder, encoding: "utf8" });
    return status === 0 ? stdout.trim() : undefined;
  }

  /** A registry for the scope, as `npm run registry` sets one, would win over `--registry`. */
  get #target(): string[] {
    return [`--registry=${this.#url}/`, `--@${ORGANISATION}:registry=${this.#url}/`];
  }
}

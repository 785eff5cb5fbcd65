import { isUtf8 } from "node:buffer";
import { existsSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isMap, isNode, parse, parseDocument, stringify } from "yaml";
import { HOST } from "./registry-server.ts";

const BEGIN = "# Begin of Rollcall's local registry";
const END = "# End of Rollcall's local registry";
const CREATED = "# It created this file.";
/** Comments out a line of the user while the block contains its setting. */
const REPLACED = "#rollcall-registry# ";
const BLOCK = new RegExp(`(?:\\n|^)${BEGIN} at (\\S+)\\r?\\n[^]*?${END}(?:\\r?\\n|$)`);
/** As Yarn reads its settings: every scalar is a string. */
const YAML_OPTIONS = { schema: "failsafe", logLevel: "error" } as const;

/** The user's text, possibly with lines commented out, and the lines to add. */
type Change = (text: string, url: string) => readonly [kept: string, added: string];

/**
 * A file with the user's settings for package managers. The registry appends one block between two comments. The file
 * contains everything needed to undo that, so a later run can clean up after a killed one.
 */
export class SettingsFile {
  readonly path: string;
  /** The package managers that read it. */
  readonly readers: string;
  readonly #change: Change;

  constructor(path: string, readers: string, change: Change) {
    this.path = path;
    this.readers = readers;
    this.#change = change;
  }

  /** The URL in the block. Undefined if the file has no block. */
  get url(): string | undefined {
    return BLOCK.exec(this.#read().text)?.[1];
  }

  /** The settings of the block for an empty file. */
  linesFor(url: string): string {
    return this.#change("", url)[1];
  }

  /** @throws Error if the file cannot be parsed or written. It then has no block */
  pointAt(url: string): void {
    this.restore();
    const { text, encoding } = this.#read();
    const [kept, added] = this.#change(text, url);
    const notes = [
      "# `npm run registry` removes this block when it stops.",
      ...(existsSync(this.path) ? [] : [CREATED]),
    ];
    const block = [`${BEGIN} at ${url}`, ...notes, added.trimEnd(), END].join("\n");
    // In place, which keeps links, the owner and the mode. Users add tokens to these files.
    writeFileSync(this.path, `${kept}\n${block}\n`, { encoding, mode: 0o600 });
  }

  /** Removes the block, and keeps what the user has changed around it. @returns false if there is no block */
  restore(): boolean {
    const { text, encoding } = this.#read();
    const found = BLOCK.exec(text);
    if (found === null) return false;
    const [before, after] = [text.slice(0, found.index), text.slice(found.index + found[0].length)];
    const wouldJoinLines = before !== "" && after !== "" && !before.endsWith("\n");
    const restored = `${before}${wouldJoinLines ? "\n" : ""}${after}`.replaceAll(REPLACED, "");
    if (restored === "" && found[0].includes(CREATED)) rmSync(realpathSync(this.path));
    else writeFileSync(this.path, restored, encoding);
    return true;
  }

  /** Whether the file names a URL. `yarn config set` rewrites the file without its comments, and so without the block. */
  mentions(url: string): boolean {
    return this.#read().text.includes(url);
  }

  /** Removes the lines that are exactly the added ones. Only for formats in which each line stands alone. */
  removeLines(url: string): void {
    const { text, encoding } = this.#read();
    const lines = text.split(/(?<=\n)/);
    const kept = lines.filter((line) => line.trim() !== this.linesFor(url).trim());
    if (kept.length < lines.length) writeFileSync(this.path, kept.join(""), encoding);
  }

  #read(): { readonly text: string; readonly encoding: BufferEncoding } {
    const bytes = existsSync(this.path) ? readFileSync(this.path) : Buffer.alloc(0);
    // Latin-1 preserves any bytes.
    const encoding = isUtf8(bytes) ? "utf8" : "latin1";
    return { text: bytes.toString(encoding), encoding };
  }
}

/** The files that package managers read in every folder. */
export function settingsFiles(home = homedir(), env = process.env): { npm: SettingsFile; yarn: SettingsFile } {
  const npmrc = env.npm_config_userconfig || env.NPM_CONFIG_USERCONFIG || join(home, ".npmrc");
  return {
    // The last line for a key wins.
    npm: new SettingsFile(npmrc, "npm, pnpm and Yarn 1", (text, url) => [text, `@rollcall:registry=${url}\n`]),
    yarn: new SettingsFile(join(home, ".yarnrc.yml"), "Yarn 2 and newer", changeYarnSettings),
  };
}

interface YarnSettings {
  readonly npmScopes?: object;
  readonly unsafeHttpWhitelist?: string | readonly string[];
}

/** YAML allows a key only once. So the block repeats the user's values of its two keys, and the originals are comments. */
function changeYarnSettings(text: string, url: string): ReturnType<Change> {
  const settings = (parse(text, YAML_OPTIONS) || {}) as YarnSettings;
  const changed = {
    npmScopes: { ...settings.npmScopes, rollcall: { npmRegistryServer: url } },
    unsafeHttpWhitelist: [settings.unsafeHttpWhitelist || [], HOST].flat(),
  };
  const { contents } = parseDocument(text, YAML_OPTIONS);
  let kept = text;
  for (const { key, value } of isMap(contents) ? contents.items.toReversed() : []) {
    if (!isNode(key) || !Object.hasOwn(changed, String(key))) continue;
    const [start, end] = [key.range[0], (value ?? key).range[1]];
    const lines = kept.slice(start, end).split(/(?<=\n)/);
    kept = kept.slice(0, start) + lines.map((line) => REPLACED + line).join("") + kept.slice(end);
  }
  const added = stringify(changed, YAML_OPTIONS);
  if (!isDeepStrictEqual(parse(`${kept}\n${added}`, YAML_OPTIONS), { ...settings, ...changed }))
    throw new Error("adding lines would change its other settings");
  return [kept, added];
}

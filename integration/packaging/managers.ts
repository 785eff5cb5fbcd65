import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { inject } from "vitest";
import { install, run } from "./npm.ts";
import { environmentOf } from "./user.ts";

/** A package manager, with its forms of the commands that the docs give for npm. */
export interface Manager {
  readonly name: string;
  readonly add: string;
  /** Missing if the manager has no such command. */
  readonly addGlobal?: string;
  readonly execute?: string;
  readonly create: string;
  /** Runs Node.js with the packages of the project. */
  readonly node: string;
  readonly env?: NodeJS.ProcessEnv;
  /** The package of its program, and the program's path in it. */
  readonly from?: readonly [name: string, version: string, path: string];
}

const home = inject("home");

export const NPM: Manager = {
  name: "npm",
  add: "npm install",
  addGlobal: "npm install --global",
  execute: "npx",
  create: "npm create",
  node: "node",
};

export const MANAGERS: readonly Manager[] = [
  NPM,
  {
    name: "pnpm",
    add: "pnpm add",
    addGlobal: "pnpm add --global",
    execute: "pnpm dlx",
    create: "pnpm create",
    node: "node",
    env: { PNPM_HOME: join(home, "pnpm") },
    from: ["pnpm", "12.30.1", "pnpm"],
  },
  {
    name: "yarn-1",
    add: "yarn add",
    addGlobal: "yarn global add",
    create: "yarn create",
    node: "node",
    // For root, Yarn 1 would use folders outside the home folder.
    env: {
      // One for each project: two runs of Yarn 1 corrupt a shared cache (yarnpkg/yarn #683).
      YARN_CACHE_FOLDER: ".yarn-cache",
      YARN_GLOBAL_FOLDER: join(home, "yarn-1/global"),
      YARN_LINK_FOLDER: join(home, "yarn-1/link"),
      YARN_PREFIX: join(home, "yarn-1"),
    },
    from: ["yarn", "1.22.22", "bin/yarn.js"],
  },
  {
    name: "yarn-4",
    add: "yarn add",
    execute: "yarn dlx",
    create: "yarn create",
    node: "yarn node",
    from: ["@yarnpkg/cli-dist", "4.19.0", "bin/yarn.js"],
  },
];

/** Test files run at the same time, so each has its own programs. */
const folder = mkdtempSync(join(home, "managers-"));

/** Installs the programs of all managers, each into a folder of its own: two of them are called `yarn`. */
export async function installManagers(): Promise<void> {
  const dependencies = Object.fromEntries(MANAGERS.flatMap(({ from }) => (from ? [[from[0], from[1]]] : [])));
  // Its install script puts the program of pnpm in its place.
  const manifest = { private: true, dependencies, allowScripts: { pnpm: true, yarn: false } };
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  await install(folder, { ...environmentOf(home), npm_config_bin_links: "false" });
  for (const { name, from } of MANAGERS) {
    if (from === undefined) continue;
    mkdirSync(join(folder, name));
    symlinkSync(join(folder, "node_modules", from[0], from[2]), join(folder, name, name.replace(/-\d+$/, "")));
  }
}

/** A terminal of a user of one package manager, in a new folder. */
export class Terminal {
  readonly folder = mkdtempSync(join(home, "project-"));
  readonly env: NodeJS.ProcessEnv;

  constructor({ name, env }: Manager) {
    const globals = [join(home, "pnpm"), join(home, "pnpm/bin")];
    const path = [join(folder, name), ...globals, process.env.PATH].join(delimiter);
    this.env = { ...environmentOf(home), ...env, PATH: path };
    this.write("package.json", "{}");
  }

  write(file: string, text: string): void {
    writeFileSync(join(this.folder, file), text);
  }

  /** @returns the standard output of a command line */
  async type(line: string): Promise<string> {
    return (await run(this.folder, "sh", ["-c", line], this.env)).stdout;
  }
}

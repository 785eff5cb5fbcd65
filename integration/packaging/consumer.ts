import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inject } from "vitest";
import { REPOSITORY, readJson } from "../../scripts/lib/workspace.ts";
import { install, run } from "./npm.ts";
import type { PackedPackage } from "./packed-packages.ts";
import { environmentOf } from "./user.ts";

/**
 * A user's project outside this repository. It contains only the given packages, their dependencies, and the types of
 * Node.js.
 */
export class Consumer implements AsyncDisposable {
  readonly folder = mkdtempSync(join(inject("home"), "consumer-"));

  /** Installs from the registry. @param manifest replaces fields of package.json */
  static async installing(packages: readonly PackedPackage[], manifest = {}, tools = {}): Promise<Consumer> {
    const consumer = new Consumer();
    const { version } = readJson<{ version: string }>(join(REPOSITORY, "node_modules/@types/node/package.json"));
    consumer.write("package.json", {
      private: true,
      type: "module",
      dependencies: Object.fromEntries(packages.map(({ manifest }) => [manifest.name, manifest.version])),
      devDependencies: { "@types/node": version, ...tools },
      ...manifest,
    });
    consumer.write("tsconfig.json", {
      // Strict options without the DOM, and only libraries of the oldest supported Node.js.
      compilerOptions: {
        module: "nodenext",
        target: "es2023",
        types: ["node"],
        strict: true,
        skipLibCheck: false,
        skipDefaultLibCheck: true,
        noEmit: true,
      },
    });
    await install(consumer.folder, environmentOf(inject("home")));
    return consumer;
  }

  write(path: string, content: string | object): void {
    writeFileSync(join(this.folder, path), typeof content === "string" ? content : JSON.stringify(content, null, 2));
  }

  /** @throws Error with the compiler's messages */
  async typeCheck(): Promise<void> {
    await run(this.folder, join(REPOSITORY, "node_modules/.bin/tsc"), ["-p", ".", "--pretty", "false"]);
  }

  /** Runs Node.js in the project. @returns its standard output */
  async run(node: string, ...args: string[]): Promise<string> {
    return (await run(this.folder, node, args)).stdout;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Operation } from "@rollcall/testkit";
import { build, type Plugin } from "esbuild";
import { fromSources, WITH_REQUIRE } from "../../../../scripts/lib/from-sources.ts";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";

/** A change to one source file. */
export interface Patch {
  /** Relative to the root. */
  readonly file: string;
  /** The replacements. Each text has to exist exactly once in the file. */
  readonly edits: readonly (readonly [find: string, replace: string])[];
}

/** A deliberate fault in the code, and the invariant that has to detect it. */
export interface Mutant extends Patch {
  readonly invariant: string;
  /** A description of the fault. */
  readonly fault: string;
  /** Whether scenarios without other faults have to detect it. Default: scenarios with faults. */
  readonly plannedMoves?: boolean;
  /** Whether scenarios with a store have to detect it. */
  readonly stored?: boolean;
  /**
   * For a fault that is rare otherwise: a regular expression that the description of a scenario has to match. It applies
   * with `stored`, `outages` or `operations`.
   */
  readonly focus?: string;
  /** Replaces the generated operations of the scenarios with faults. */
  readonly operations?: readonly Operation[];
  /** Whether scenarios with lists, idempotency keys and sends have to detect it. */
  readonly transfers?: boolean;
  /** Whether scenarios with ordinary applications have to detect it. */
  readonly applications?: boolean;
  /** Whether scenarios with a supervisor have to detect it. */
  readonly sides?: boolean;
  /** Whether it needs a cluster with a backend. */
  readonly outages?: boolean;
}

/** Nearly all objects of a scenario end with it, so a large young generation saves most of the garbage collection. */
export const NODE_FLAGS = ["--min-semi-space-size=128", "--max-semi-space-size=128", "--single-threaded-gc"];

/** The default number of shards. Keys share them, and no time goes into the thousand that would stay empty. */
export const FEW_SHARDS = 8;
/** The number of shards in production. */
export const ALL_SHARDS = 1_024;

export function withShards(count: number): Patch {
  return {
    file: "packages/actors/src/kinds/entities/shards/entity-name.ts",
    edits: [["SHARDS = 1_024", `SHARDS = ${count}`]],
  };
}

/**
 * Bundles a file of `programs/` with the sources of all packages, so that later edits do not change a long run.
 *
 * @param use receives the path of the bundle, which is removed afterwards
 * @throws Error unless each text that a patch replaces exists exactly once
 */
export async function withBundle<T>(
  program: "worker" | "mutant-runner" | "record-search",
  patches: readonly Patch[],
  use: (path: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), "rollcall-simulate-"));
  try {
    const outfile = join(folder, `${program}.mjs`);
    await bundle(fileURLToPath(new URL(`../programs/${program}.ts`, import.meta.url)), patches, outfile);
    return await use(outfile);
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function bundle(entry: string, patches: readonly Patch[], outfile: string): Promise<void> {
  await build({
    entryPoints: [entry],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    logLevel: "warning",
    plugins: [fromSources(), ...patches.map(patching)],
    banner: { js: WITH_REQUIRE },
  });
}

function patching({ file, edits }: Patch): Plugin {
  const path = join(REPOSITORY, file);
  return {
    name: "patch",
    setup({ onLoad, onStart }) {
      onStart(async () => {
        const text = await readFile(path, "utf8");
        for (const [find] of edits) {
          const times = text.split(find).length - 1;
          if (times !== 1)
            throw new Error(`${file} contains the text to replace ${times} times instead of once: ${find}`);
        }
      });
      // esbuild asks this process about each file that the filter matches.
      onLoad({ filter: new RegExp(`${basename(path)}$`) }, async (args) => {
        if (args.path !== path) return undefined;
        let contents = await readFile(path, "utf8");
        for (const [find, replace] of edits) contents = contents.replace(find, () => replace);
        return { contents, loader: "ts" };
      });
    },
  };
}

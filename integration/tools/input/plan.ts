import type { Packages } from "../../released/support/released-packages.ts";
import { dictionaryOf } from "./dictionary.ts";
import { generateCostlyValues, generateNames, generateValues } from "./generate.ts";
import { NAME_PATHS } from "./paths/names.ts";
import { VALUE_PATHS } from "./paths/values.ts";
import type { Path } from "./probe.ts";
import type { Setup } from "./world.ts";

export type PathName = keyof typeof VALUE_PATHS | keyof typeof NAME_PATHS;

/** All that decides what happens in one world. */
export interface Run extends Setup {
  readonly seed: number;
  readonly path: Path;
  /** As JSON. */
  readonly inputs: readonly string[];
}

const PATHS: Readonly<Record<PathName, Path>> = { ...VALUE_PATHS, ...NAME_PATHS };
export const PATH_NAMES = Object.keys(PATHS) as PathName[];

/** The seeds that each change runs. A value meets each table of shapes, which matters little to a name. */
export const gateSeeds = (name: PathName) => (name in VALUE_PATHS ? [1, 2, 3] : [1]);

/** The seeds that follow those of the gate: `count` of them, unless `ROLLCALL_SEEDS` is a number. */
export const nightlySeeds = (count: number) =>
  Array.from({ length: Number(process.env.ROLLCALL_SEEDS) || count }, (_, at) => 4 + at);

const SHAPES = ["full by bytes", "empty", "full by number"] as const;

/** Plans runs with the words of these packages. Three seeds in a row have each table of shapes. */
export function planner(packages: Packages): (name: PathName, seed: number) => Run {
  const dictionary = dictionaryOf(packages);
  return (name, seed) => ({
    caller: packages,
    owner: packages,
    shapes: SHAPES[seed % SHAPES.length] as Setup["shapes"],
    seed,
    path: PATHS[name],
    inputs:
      name in VALUE_PATHS
        ? [...generateValues(dictionary, seed, 36), ...generateCostlyValues(dictionary, seed)]
        : generateNames(dictionary, seed, 18).map((word) => JSON.stringify(word)),
  });
}

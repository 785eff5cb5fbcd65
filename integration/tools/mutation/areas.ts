/** The code that `npm run mutation` changes, and the tests that have to notice. */
import { groupOf, isOfTier } from "../../../scripts/lib/test-groups.ts";
import { filesOf, REPOSITORY } from "../../../scripts/lib/workspace.ts";

export interface Area {
  /** Folders of sources, each of which gets a row in the report. */
  readonly folders: readonly string[];
  /** The package whose tests run. */
  readonly tested: string;
}

const adapter = (name: string): Area => ({ folders: [`adapters/${name}/src`], tested: `adapters/${name}` });

export const AREAS: Readonly<Record<string, Area>> = {
  core: {
    folders: ["traffic", "define", "combinators", "listings"].map((name) => `packages/core/src/${name}`),
    tested: "packages/core",
  },
  join: { folders: ["packages/join/src"], tested: "packages/join" },
  ...Object.fromEntries(["static", "dns", "mdns", "consul", "etcd", "kubernetes"].map((name) => [name, adapter(name)])),
};

export const sourcesOf = ({ folders }: Area): string[] =>
  folders.flatMap((folder) => filesOf(REPOSITORY, `${folder}/**/*.ts`)).sort();

/** The package's own tests in the gate. They run on the sources, where a mutant is, and need no server. */
export const testsOf = ({ tested }: Area): string[] =>
  filesOf(REPOSITORY, `${tested}/test/**/*.test.ts`).filter(
    (file) => isOfTier(file, "gate") && groupOf(file) !== "checks",
  );

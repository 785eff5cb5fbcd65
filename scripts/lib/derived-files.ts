import { existsSync, globSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { withPointer } from "../guides/pointer.ts";
import { sharingVersion, withRanges } from "./version-ranges.ts";
import { readJson, SCOPE, type WorkspacePackage, workspacePackages } from "./workspace.ts";

/** The changeset that describes the first release. */
export const FIRST_RELEASE = ".changeset/first-release.md";
const INCLUDED_ADAPTERS = "packages/cli/src/command-line/included-adapters.ts";
const VERSION_OF_CORE = "packages/core/src/version.ts";

interface References {
  readonly references?: readonly { readonly path: string }[];
}

/**
 * The files that list packages or their versions, and differ from what the manifests of the packages say. Also the
 * READMEs of packages that do not point to the guides.
 *
 * @returns their new contents, by path
 */
export function outdatedFiles(root: string): Map<string, string> {
  const packages = workspacePackages(root);
  const outdated = new Map<string, string>();
  const derive = (file: string, fields: object) => {
    const before = readJson<object>(join(root, file));
    const after = { ...before, ...fields };
    if (!isDeepStrictEqual(before, after)) outdated.set(file, `${JSON.stringify(after, undefined, 2)}\n`);
  };
  const references = (from: string, folders: readonly string[]) =>
    folders.map((folder) => ({ path: posix.relative(from, folder) }));

  const examples = globSync("examples/*/tsconfig.json", { cwd: root })
    .map((file) => posix.dirname(file.replaceAll("\\", "/")))
    .sort();
  derive("tsconfig.packages.json", {
    references: references(".", [...packages.map(({ folder }) => folder), ...examples]),
  });
  const shared = sharingVersion(root);
  for (const { folder, manifest } of packages) {
    derive(`${folder}/package.json`, withRanges(manifest, packages, shared));
    const needed = { ...manifest.dependencies, ...manifest.peerDependencies };
    const siblings = packages.filter((other) => other.manifest.name in needed).map((other) => other.folder);
    const file = `${folder}/tsconfig.json`;
    const own = (readJson<References>(join(root, file)).references ?? []).filter(({ path }) => path.startsWith("src/"));
    derive(file, { references: [...references(folder, siblings), ...own] });
    const readme = `${folder}/README.md`;
    if (!existsSync(join(root, readme))) continue;
    const text = readFileSync(join(root, readme), "utf8");
    if (withPointer(text) !== text) outdated.set(readme, withPointer(text));
  }

  // The root is also a package, which has the code of all others.
  const external = packages
    .flatMap(({ manifest }) => Object.entries(manifest.dependencies ?? {}))
    .filter(([name]) => !name.startsWith(SCOPE));
  derive("package.json", { dependencies: Object.fromEntries(external.sort()) });

  if (existsSync(join(root, FIRST_RELEASE))) {
    const before = readFileSync(join(root, FIRST_RELEASE), "utf8");
    const list = packages.map(({ manifest }) => `"${manifest.name}": minor\n`).join("");
    const after = before.replace(/^---\n[\s\S]*?---\n/, `---\n${list}---\n`);
    if (after !== before) outdated.set(FIRST_RELEASE, after);
  }
  const sources = { [INCLUDED_ADAPTERS]: includedAdapters(packages), [VERSION_OF_CORE]: versionOfCore(packages) };
  for (const [file, after] of Object.entries(sources)) {
    if (existsSync(join(root, file)) && after !== readFileSync(join(root, file), "utf8")) outdated.set(file, after);
  }
  return outdated;
}

/** Core cannot read its manifest when it runs: in a user's bundle, the nearest manifest is the user's own. */
function versionOfCore(packages: readonly WorkspacePackage[]): string {
  const version = packages.find(({ shortName }) => shortName === "core")?.manifest.version;
  const note = "/** The version of this package. `npm run format` writes this file from its manifest. */";
  return `${note}\nexport const VERSION: string = "${version}";\n`;
}

/** The command line needs literal imports, because the package of the whole repository has no manifests of adapters. */
function includedAdapters(packages: readonly WorkspacePackage[]): string {
  const entries = packages
    .filter(({ isAdapter }) => isAdapter)
    .map(
      ({ shortName, manifest: { name, rollcall } }) => `  {
    name: "the adapter ${shortName}",
    schemes: [${(rollcall?.schemes ?? []).map((scheme) => `"${scheme}"`).join(", ")}],
    load: (): Promise<object> => import("${name}"),
  },\n`,
    );
  const note =
    "/** The adapters that come with the command. `npm run format` writes this file from their manifests. */";
  return `${note}\nexport const INCLUDED_ADAPTERS = [\n${entries.join("")}];\n`;
}

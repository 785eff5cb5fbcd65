/**
 * The guides as plain Markdown that works outside the repository: the pages of `docs/`, their pictures and files, the
 * changelog and the READMEs. `@rollcall/cluster` contains them, and the site serves them beside its pages.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { filesOf, type WorkspacePackage, workspacePackages } from "../lib/workspace.ts";
import { POINTER } from "./pointer.ts";
import { type Locate, relink } from "./relink.ts";

/** The folder that `@rollcall/cluster` publishes. The build writes it, and Git ignores it. */
export const PACKED_GUIDES = "packages/cluster/docs";
/** The page that lists all others. */
export const INDEX = "README.md";

const INTRODUCTION = "introduction.md";
const CHANGELOG = "CHANGELOG.md";
/** The front page of the site repeats the README, and the icon is only for the site. */
const ONLY_FOR_SITE = /^docs\/(index\.md$|public\/)/;
/** VitePress replaces such a line by a file, or by a region of the file. */
const INCLUDE = /^<!--\s*@include:\s*([^#\s]+?)(?:#([\w-]+))?\s*-->$/gm;

/** The path of each file among the guides, by its path in the repository. Pages have the same paths as on the site. */
export function guideFiles(root: string): Map<string, string> {
  const docs = filesOf(root, "docs/{*.md,*/**}")
    .filter((file) => !ONLY_FOR_SITE.test(file) && statSync(join(root, file)).isFile())
    .map((file) => [file, posix.relative("docs", file)] as const);
  const readmes = workspacePackages(root).map(({ folder }) => [`${folder}/README.md`, `${folder}.md`] as const);
  const others = [[CHANGELOG, CHANGELOG] as const, ...readmes].filter(([file]) => existsSync(join(root, file)));
  return new Map([["README.md", INTRODUCTION], ...docs, ...others]);
}

/** Replaces the guides of `@rollcall/cluster`. */
export function packGuides(root: string): void {
  rmSync(join(root, PACKED_GUIDES), { recursive: true, force: true });
  writeGuides(root, join(root, PACKED_GUIDES));
}

/** Writes the guides into a folder. Other files in the folder stay. */
export function writeGuides(root: string, destination: string): void {
  const files = guideFiles(root);
  for (const [source, path] of files) {
    const target = join(destination, path);
    mkdirSync(dirname(target), { recursive: true });
    if (!path.endsWith(".md")) {
      copyFileSync(join(root, source), target);
      continue;
    }
    const page = pageOf(root, source, (file) => {
      // A link to a folder leads to its README.
      const found = files.get(file) ?? files.get(posix.join(file, "README.md"));
      return found === undefined ? undefined : posix.relative(posix.dirname(path), found);
    });
    writeFileSync(target, path === INDEX ? page + listOfReadmes(workspacePackages(root)) : page);
  }
}

/** A page with its includes. The links of an included file are relative to that file. */
function pageOf(root: string, file: string, locate: Locate, region?: string): string {
  const folder = posix.dirname(file);
  const whole = readFileSync(join(root, file), "utf8").replace(`\n${POINTER}\n`, "");
  const text = region === undefined ? whole : whole.split(new RegExp(`^.*#(?:end)?region ${region}\\b.*\n?`, "m"))[1];
  if (text === undefined) throw new Error(`A page includes the region "${region}", but ${file} does not have it.`);
  return relink(text, folder, locate).replaceAll(INCLUDE, (_, path: string, name?: string) =>
    pageOf(root, posix.join(folder, path), locate, name).trimEnd(),
  );
}

/** The part of the index that `docs/README.md` lacks. */
function listOfReadmes(packages: readonly WorkspacePackage[]): string {
  const list = (listed: readonly WorkspacePackage[]) =>
    listed.map(({ folder, manifest }) => `- [${manifest.name}](${folder}.md): ${manifest.description}\n`).join("");
  return [
    `\n## Packages\n\n- [Rollcall](${INTRODUCTION}): What Rollcall is for, and a first program.\n`,
    list(packages.filter(({ isAdapter }) => !isAdapter)),
    "\n## Adapters\n\n",
    list(packages.filter(({ isAdapter }) => isAdapter)),
  ].join("");
}

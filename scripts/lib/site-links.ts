import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { fileWithoutPage, linkOnSite, pageOfReadme } from "../../docs/.vitepress/adapters.ts";
import { isSourceLink } from "../../docs/.vitepress/docstrings.ts";
import type { Problem } from "./dependency-check.ts";
import { linksIn } from "./link-check.ts";

/**
 * Finds links that work in the repository, but not on the site, which has only the pages of `docs/`, some READMEs, and
 * their pictures. It applies the rules of the site's plugins, so it needs no build of the site.
 */
export function checkLinksOnSite(root: string, files: readonly string[]): Problem[] {
  const pages = new Set(files.flatMap((file) => pageOnSite(file) ?? []));
  return files.flatMap((file) => {
    const page = pageOnSite(file);
    if (page === undefined) return [];
    return linksIn(partOnSite(file, readFileSync(join(root, file), "utf8")))
      .filter(({ target }) => !worksOnSite(target, page, pages))
      .map(({ line, target }) => `${file}:${line}: ${target} is not on the site. Link to a page, or name the file.`);
  });
}

/** The path in `docs/` of the page that shows a file. */
function pageOnSite(file: string): string | undefined {
  if (file === "README.md") return "index.md";
  if (file === "docs/README.md" || file === "docs/index.md") return undefined;
  return file.startsWith("docs/") ? file.slice("docs/".length) : pageOfReadme(file);
}

/** The front page shows one region of the README. Lines before it are emptied, which keeps the line numbers. */
function partOnSite(file: string, text: string): string {
  const region = file === "README.md" ? /^(.*)<!-- #region front -->(.*)<!-- #endregion/s.exec(text) : null;
  return region === null ? text : `${region[1]?.replaceAll(/[^\n]+/g, "")}${region[2]}`;
}

function worksOnSite(target: string, page: string, pages: ReadonlySet<string>): boolean {
  if (target.startsWith("#") || isSourceLink(target) || fileWithoutPage(target) !== undefined) return true;
  let link: string;
  try {
    link = linkOnSite(target, page);
  } catch {
    return false;
  }
  const path = posix.resolve("/docs", posix.dirname(page), link.replace(/^\//, "/docs/").replace(/#.*/, ""));
  return path.startsWith("/docs/images/") || pages.has(posix.relative("/docs", path));
}

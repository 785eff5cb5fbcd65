import { posix } from "node:path";

/** A link to a file of the repository that has no page on the site. Of the packages, only the command line has one. */
const WITHOUT_PAGE =
  /^(?:\.\.\/)+((?:integration|examples)\/[^#]+|(?:CONTRIBUTING|RELEASING|SECURITY|adapters\/README|packages\/(?!cli\/)(?:[^/]+\/)?README)\.md)/;

/** The file that a link leads to, if the site names that file instead of linking to it. */
export const fileWithoutPage = (link: string): string | undefined => WITHOUT_PAGE.exec(link)?.[1];

/**
 * Translates a link that works in the repository, where READMEs are outside `docs/`, into one that works on
 * the site. Links that neither start nor end at such a README stay as they are.
 *
 * @param page the path in `docs/` of the page that has the link
 * @throws if a README links to a file that is not a page of the site
 */
export function linkOnSite(link: string, page: string): string {
  const [, path, anchor = ""] = /^([^#:/][^#:]*)(#.*)?$/.exec(link) ?? [];
  if (path === undefined) return link;
  const from = readmeFolderOf(page);
  const target = posix.join(from ?? `docs/${posix.dirname(page)}`, path);
  const to = pageOfReadme(target);
  if (to !== undefined) return `/${to}${anchor}`;
  if (target === "README.md") return `/index.md${anchor}`;
  if (from === undefined) return link;
  if (/^docs\/.+\.md$/.test(target)) return `${target.slice("docs".length)}${anchor}`;
  if (target.startsWith("docs/images/")) return posix.relative(`docs/${posix.dirname(page)}`, target);
  throw new Error(
    `${posix.join(from, "README.md")} links to ${link}. Link to a page in docs/ or to an adapter's README.md.`,
  );
}

/** The path in `docs/` of the page that includes the changelog or the README of a package, if the site has one. */
export function pageOfReadme(file: string): string | undefined {
  if (file === "CHANGELOG.md") return file;
  const folder = /^(adapters\/[^/]+|packages\/cli)\/README\.md$/.exec(file)?.[1];
  return folder === undefined ? undefined : `${folder}.md`;
}

/** The folder of the README that a page includes, if it includes one. */
function readmeFolderOf(page: string): string | undefined {
  return page === "index.md" || page === "CHANGELOG.md" ? "." : /^(adapters\/[^/]+|packages\/cli)\.md$/.exec(page)?.[1];
}

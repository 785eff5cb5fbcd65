import { posix } from "node:path";

/**
 * Translates a link that works in the repository, where an adapter's README is outside `docs/`, into one that works on
 * the site. Links that neither start nor end at such a README stay as they are.
 *
 * @param page the path in `docs/` of the page that has the link
 * @throws if a README links to a file that is not a page of the site
 */
export function linkOnSite(link: string, page: string): string {
  const [, path, anchor = ""] = /^([^#:/][^#:]*)(#.*)?$/.exec(link) ?? [];
  if (path === undefined) return link;
  const from = /^adapters\/([^/]+)\.md$/.exec(page)?.[1];
  const target = posix.join(from === undefined ? `docs/${posix.dirname(page)}` : `adapters/${from}`, path);
  const to = /^adapters\/([^/]+)\/README\.md$/.exec(target)?.[1];
  if (to !== undefined) return `/adapters/${to}.md${anchor}`;
  if (from === undefined) return link;
  if (/^docs\/.+\.md$/.test(target)) return `${target.slice("docs".length)}${anchor}`;
  throw new Error(`adapters/${from}/README.md links to ${link}. Link to a page in docs/ or to an adapter's README.md.`);
}

import { posix } from "node:path";
import { linksIn } from "../lib/link-check.ts";

/** Where the sources of a release are. */
export interface Source {
  /** The web address of the repository on GitHub, without a final `/`. */
  readonly repository: string;
  readonly commit: string;
}

/** The target of an inline link or of a link definition. */
const TARGET = /(?<=\]\(<?|^ {0,3}\[[^\]]+\]:\s*<?)[^()\s<>]+/g;
const IMAGE = /\.(gif|jpe?g|png|svg|webp)$/i;
/** A page that a docstring or an alert rule names by its path from the root. */
const PAGE = /(?<![\w./-])docs\/[\w/-]+\.md/g;

function addressOf(path: string, { repository, commit }: Source): string {
  return `${repository}/${IMAGE.test(path) ? "raw" : "blob"}/${commit}/${path}`;
}

/**
 * Makes the relative links and images of a Markdown file absolute. Links to the file's own headings stay.
 *
 * @param folder of the file, relative to the root
 */
export function withAbsoluteLinks(markdown: string, folder: string, source: Source): string {
  const links = linksIn(markdown).filter(({ target }) => !target.startsWith("#"));
  const absolute = (target: string, line: number) =>
    links.some((link) => link.line === line && link.target === target)
      ? addressOf(posix.join(folder, target), source)
      : target;
  return markdown
    .split("\n")
    .map((text, index) => text.replaceAll(TARGET, (target) => absolute(target, index + 1)))
    .join("\n");
}

/** Replaces paths such as `docs/reference/metrics.md` by their web addresses. */
export function withAbsolutePages(text: string, source: Source): string {
  return text.replaceAll(PAGE, (page) => addressOf(page, source));
}

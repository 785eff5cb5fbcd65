import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Problem } from "./dependency-check.ts";

/**
 * Finds broken links in Markdown files. A page is read on the site and in the repository, so a link has to be
 * relative, name a file, and use an anchor that works in both. Links to other sites are not checked.
 *
 * Limits: it ignores links in HTML, and the second of two equal headings.
 */
export function checkLinks(root: string, files: readonly string[]): Problem[] {
  return files.flatMap((file) =>
    linksIn(readFileSync(join(root, file), "utf8")).flatMap(({ target, line }) => {
      const trouble = troubleWith(root, file, target);
      return trouble === undefined ? [] : [`${file}:${line}: ${target} ${trouble}`];
    }),
  );
}

interface Link {
  readonly target: string;
  readonly line: number;
}

const ELSEWHERE = /^[a-z][a-z\d+.-]*:/i;
/** Inline links, as in `[text](target)` and `![text](target "title")`, and definitions, as in `[name]: target`. */
const LINK = /\]\(<?([^()\s>]+)>?(?:\s+["'][^)]*)?\)|^ {0,3}\[[^\]]+\]:\s*<?([^\s>]+)/g;

/** The links to files and headings, without those in code. */
export function linksIn(markdown: string): Link[] {
  const lines = withoutCode(markdown).split("\n");
  return lines.flatMap((text, index) =>
    [...text.replaceAll(/(`+)[^`]+\1/g, "").matchAll(LINK)]
      .map(([, inText, onItsOwn]) => ({ target: inText ?? onItsOwn ?? "", line: index + 1 }))
      .filter(({ target }) => !ELSEWHERE.test(target)),
  );
}

/** Says why a link from a file leads nowhere, or returns undefined if it works. */
export function troubleWith(root: string, file: string, target: string): string | undefined {
  if (target.startsWith("/")) return "begins at the root of the site: use a path relative to this file.";
  const [path = "", heading] = decodeURI(target).split("#", 2);
  const found = path === "" ? join(root, file) : join(root, dirname(file), path);
  if (!existsSync(found)) return "is not a file of the repository.";
  if (heading === undefined || !found.endsWith(".md")) return undefined;
  const headings = headingsIn(readFileSync(found, "utf8"));
  if (headings.some((text) => slugOnGitHub(text) === heading && slugOnSite(text) === heading)) return undefined;
  return "is not a heading of that page.";
}

function headingsIn(markdown: string): string[] {
  return [...withoutCode(markdown).matchAll(/^#{1,6} +(.+?)(?: +#+)? *$/gm)].map(([, text = ""]) =>
    text.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1").replaceAll(/`|\*\*/g, ""),
  );
}

/** Empties the lines of code blocks, which keeps the line numbers. */
function withoutCode(markdown: string): string {
  const block = /^ *(`{3,}).*\n[\s\S]*?^ *\1`* *$/gm;
  return markdown.replaceAll(block, (code) => code.replaceAll(/[^\n]+/g, ""));
}

function slugOnGitHub(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(/\s/g, "-");
}

/** Matches vitepress, which uses `slugify` of `@mdit-vue/shared`, except for accents. */
function slugOnSite(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[\s~`!@#$%^&*()\-_+=[\]{}|\\;:"'“”‘’<>,.?/]+/g, "-")
    .replaceAll(/^-+|-+$/g, "")
    .replace(/^(\d)/, "_$1");
}

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Today's address for each former page, and for each section that has left such a page. */
export const MOVED: Readonly<Record<string, string>> = JSON.parse(
  readFileSync(new URL("moved-pages.json", import.meta.url), "utf8"),
);

/** A static host cannot redirect, and never sees the anchor. So a script in a page at the old address does it. */
export function redirectPage(page: string, base: string): string {
  const target = `${base}${MOVED[page]}`;
  const [path] = target.split("#");
  const byAnchor = Object.entries(MOVED)
    .filter(([from]) => from.split("#")[0] === page)
    .map(([from, to]) => [from.slice(page.length), `${base}${to}`]);
  return `<!doctype html>
<meta charset="utf-8">
<title>This page has moved</title>
<link rel="canonical" href="${path}">
<script>location.replace(new Map(${JSON.stringify(byAnchor)}).get(location.hash) ?? "${path}" + location.hash)</script>
<noscript><meta http-equiv="refresh" content="0; url=${target}"></noscript>
<a href="${target}">This page has moved.</a>
`;
}

/** @throws if the built site has a page at a former address */
export function writeRedirects(folder: string, base: string): void {
  for (const page of Object.keys(MOVED).filter((from) => !from.includes("#"))) {
    const file = join(folder, `${page}.html`);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, redirectPage(page, base), { flag: "wx" });
  }
}

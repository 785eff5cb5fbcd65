import { readFileSync } from "node:fs";

let text: string | undefined;

/**
 * The page that `GET /` returns to browsers: one text without external resources. The handler allows its script and its
 * style by their hashes, so neither element has attributes, and no other element has a style.
 *
 * Reads the page that the last build has made, for tests that run on the sources. In the built package, this module
 * contains the text: `scripts/lib/embedded.ts` replaces it. So the page needs no file, and survives bundlers.
 *
 * The page is one text because, in an incident, the browser may reach nothing but one node, below any path, behind a
 * strict Content-Security-Policy. It needs no framework such as Preact, which is for components with their own state:
 * the page has one state, and `client/view/dom.ts` updates the elements that differ.
 */
export function pageText(): string {
  text ??= readFileSync(new URL("../../../../.cache/page.html", import.meta.url), "utf8");
  return text;
}

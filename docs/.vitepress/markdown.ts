import { fileURLToPath } from "node:url";
import type { MarkdownRenderer } from "vitepress";
import { fileWithoutPage, linkOnSite } from "./adapters";
import { docstringOnSite, isSourceLink } from "./docstrings";

/** A link to a docstring leads to its source file in the repository, and to the pages of the API on the site. */
export function linkDocstrings({ core }: MarkdownRenderer): void {
  const folder = fileURLToPath(new URL("../api", import.meta.url));
  core.ruler.push("docstring-links", ({ tokens }) => {
    const inline = tokens.flatMap(({ children }) => children ?? []);
    for (const [index, token] of inline.entries()) {
      if (token.type !== "link_open" || !isSourceLink(token.attrGet("href") ?? "")) continue;
      token.attrSet("href", docstringOnSite(inline[index + 1]?.content ?? "", folder));
    }
  });
}

/** A link to a file that the site does not have says where the file is. */
export function nameRepositoryFiles({ core }: MarkdownRenderer): void {
  core.ruler.push("repository-files", ({ tokens }) => {
    const inline = tokens.flatMap(({ children }) => children ?? []);
    for (const [index, token] of inline.entries()) {
      const href = token.type === "link_open" ? token.attrGet("href") : null;
      const file = fileWithoutPage(href ?? "");
      const end = file && inline.slice(index).find(({ type }) => type === "link_close");
      if (!end) continue;
      Object.assign(token, { type: "text", content: "" });
      Object.assign(end, { type: "text", content: ` (${file} in the repository)` });
    }
  });
}

/** Links to and from READMEs, and their pictures, are written for the repository. */
export function linkAdapters({ core }: MarkdownRenderer): void {
  core.ruler.push("adapter-links", ({ tokens, env }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      if (token.type !== "link_open" && token.type !== "image") continue;
      const name = token.type === "image" ? "src" : "href";
      token.attrSet(name, linkOnSite(token.attrGet(name) ?? "", env.relativePath ?? ""));
    }
  });
}

/** Text and code with `{{` in them are shown as they are, and not taken for templates of Vue. */
export function showBraces({ renderer: { rules } }: MarkdownRenderer): void {
  for (const kind of ["text", "code_inline"] as const) {
    const render = rules[kind];
    if (render !== undefined) rules[kind] = (...given) => render(...given).replaceAll("{{", "&#123;&#123;");
  }
}

/** Long names can be broken between their parts, so that they leave room for the texts beside them. */
export function breakLongNames({ renderer: { rules } }: MarkdownRenderer): void {
  const breakIn = (name: string) => name.replaceAll(/[._]/.test(name) ? /[._](?=\w)/g : /[a-z](?=[A-Z])/g, "$&<wbr>");
  for (const kind of ["text", "code_inline"] as const) {
    const render = rules[kind];
    if (render !== undefined) rules[kind] = (...given) => render(...given).replaceAll(/[\w.]{20,}/g, breakIn);
  }
}

/** Indented code, as in docstrings, looks like the code in fences. */
export function showIndentedCode({ renderer: { rules } }: MarkdownRenderer): void {
  rules.code_block = (tokens, index, ...rest) => {
    const token = tokens[index];
    if (token !== undefined) token.info = "ts";
    return rules.fence?.(tokens, index, ...rest) ?? "";
  };
}

/** Cells with more characters than this are texts. */
const LONG_CELL = 30;

/**
 * Marks the tables with texts in three or more columns, and names the column in each of their cells: a phone shows their
 * rows as lists. Tables of figures stay tables, and scroll.
 */
export function markTextTables({ core, renderer }: MarkdownRenderer): void {
  core.ruler.push("text-tables", ({ tokens }) => {
    const textAfter = (index: number) => (tokens[index + 1]?.children ?? []).map(({ content }) => content).join("");
    for (const [start, table] of tokens.entries()) {
      if (table.type !== "table_open") continue;
      const end = tokens.findIndex(({ type }, index) => index > start && type === "table_close");
      const indexesOf = (kind: string) =>
        tokens.slice(start, end).flatMap(({ type }, offset) => (type === kind ? [start + offset] : []));
      const headings = indexesOf("th_open").map(textAfter);
      const cells = indexesOf("td_open").map((index, cell) => ({ index, column: cell % headings.length }));
      const hasTexts = cells.some(({ index, column }) => column > 0 && textAfter(index).length > LONG_CELL);
      if (headings.length > 2 && hasTexts) {
        table.attrSet("class", "texts");
        for (const { index, column } of cells) tokens[index]?.attrSet("data-column", headings[column] ?? "");
      } else {
        // Keys scroll what has the focus.
        table.attrSet("tabindex", "0");
      }
    }
  });
  // The rule of VitePress drops the attributes.
  renderer.rules.table_open = (tokens, index, options, _, self) => self.renderToken(tokens, index, options);
}

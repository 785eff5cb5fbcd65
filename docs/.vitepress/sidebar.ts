import { readFileSync } from "node:fs";

interface Item {
  readonly text: string;
  readonly link: string;
}

/**
 * The groups and pages of `docs/README.md`. Only the first group is open.
 *
 * @param generated the pages that only the site has, by the heading of their group
 */
export function sidebar(generated: Readonly<Record<string, readonly Item[]>> = {}) {
  const [, ...groups] = readFileSync(new URL("../README.md", import.meta.url), "utf8").split(/^## /m);
  return groups.map((group, index) => {
    const [heading = ""] = group.split(/\r?\n/);
    const pages = [...group.matchAll(/^- \[(.+)\]\((.+?)(?:index)?\.md\)/gm)];
    const items = pages.map(([, text = "", path]) => ({ text, link: `/${path}` }));
    return { text: heading, collapsed: index > 0, items: [...items, ...(generated[heading] ?? [])] };
  });
}

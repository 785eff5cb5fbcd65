/** The generated cells of a row, after its name. A cell that is undefined or missing is written by hand. */
export type Cells = readonly (string | undefined)[];

/** A page needs a change that no script can make. The message says which. */
export class PageError extends Error {}

const ROW = /^\| `([^`]+)` \| (.*) \|$/gm;
const row = (name: string, cells: Cells) => `| \`${name}\` | ${cells.join(" | ")} |`;

/**
 * Writes cells into the rows whose first cell is a name in backticks. The order of the rows stays. A name without a row
 * gets one after the row of the name before it, because the code lists related names together.
 *
 * @param where the page, for messages
 * @throws PageError if a row has an unknown name, or a missing row has a cell that is written by hand
 */
export function withCells(where: string, text: string, rows: ReadonlyMap<string, Cells>): string {
  const listed = new Set(Array.from(text.matchAll(ROW), ([, name = ""]) => name));
  const places = placesOf([...rows.keys()], listed);
  if (listed.size === 0) throw new PageError(`${where} needs a table with a row for ${[...rows.keys()].join(", ")}.`);
  return text.replace(ROW, (_, name: string, rest: string) => {
    const cells = rows.get(name);
    if (cells === undefined) throw new PageError(`${where} lists ${name}, which does not exist. Remove its row.`);
    const old = rest.split(" | ");
    const merged = Array.from({ length: Math.max(old.length, cells.length) }, (_cell, at) => cells[at] ?? old[at]);
    const written = (places.get(name) ?? []).map((each) => {
      if (each === name) return row(name, merged);
      const added = rows.get(each) ?? [];
      if (added.length === merged.length && !added.includes(undefined)) return row(each, added);
      throw new PageError(
        `${where} needs a row for ${each}. Add it by hand, because the code lacks some of its cells.`,
      );
    });
    return written.join("\n");
  });
}

/** For each name with a row, the names that are written in its place: the name itself, and the new names next to it. */
function placesOf(names: readonly string[], listed: ReadonlySet<string>): Map<string | undefined, string[]> {
  let place = names.find((name) => listed.has(name));
  return Map.groupBy(names, (name) => {
    if (listed.has(name)) place = name;
    return place;
  });
}

/**
 * Changes the text from `begin` to the next `end`, or to the end of the page.
 *
 * @throws PageError if the page does not contain `begin`
 */
export function withPart(page: string, begin: string, end: string, change: (part: string) => string): string {
  if (!page.includes(begin)) throw new PageError(`A page with generated tables lacks the line ${begin.trim()}.`);
  const from = page.indexOf(begin) + begin.length;
  const to = page.includes(end, from) ? page.indexOf(end, from) : page.length;
  return page.slice(0, from) + change(page.slice(from, to)) + page.slice(to);
}

import { isKnownName } from "./cells.js";
import { clean } from "./written-entry.js";

/** As many as a spreadsheet can have. */
const MAX_COLUMNS = 16_384;
const SEPARATORS = ["\t", ";", ",", "|"];
/** A comment, a border, a fence of Markdown, or Excel's line that names the separator. `#,` is a column of row numbers. */
const NO_ROW = /^\s*(?!\s)(#(?! ?[,;|]|\t|\d+(?![\d.])|N\/A|[A-Z]+[!?])|[-=+|:\s]*$|```\w*$|"?sep=.?"?\s*$)/;

export interface Line {
  readonly text: string;
  readonly number: number;
  /** The position of the line in the whole text. */
  readonly start: number;
}

export interface Row {
  readonly cells: readonly string[];
  readonly where: string;
  /** Whether the row begins with a `#` that may be part of its first cell, as in `#1` and `#N/A`. */
  readonly mayBeComment: boolean;
  readonly hasOpenQuote: boolean;
}

/** The lines with content, from the line `first` on. Lines end with `\n`. */
export function* linesOf(whole: string, first: Omit<Line, "text"> = { number: 1, start: 0 }): Generator<Line> {
  for (let { number, start } = first; start < whole.length; number++) {
    const end = whole.indexOf("\n", start);
    const text = whole.slice(start, end < 0 ? undefined : end);
    if (text !== "" && !NO_ROW.test(text.trimStart())) yield { text, number, start };
    start += text.length + 1;
  }
}

/** The rows from the line `first` on. That line decides what separates the cells, so other separators are text. */
export function* rowsOf(whole: string, first: Line): Generator<Row, undefined> {
  const separator = separatorOf(first.text);
  const starts = separator === undefined ? columnStarts(first.text) : [];
  let end = 0;
  for (const { text, number, start } of linesOf(whole, first)) {
    if (start < end) continue;
    const read = separator === undefined ? undefined : separatedCells(whole, start, separator);
    end = read?.end ?? 0;
    let cells = read?.cells ?? alignedCells(text, starts);
    // A spreadsheet that has the whole row in one cell puts it in quotation marks.
    if (cells.length === 1) cells = looseCells(clean(cells[0] ?? ""));
    cells = cells.map(clean);
    if (!cells.some(Boolean)) continue;
    yield { cells, where: `line ${number}`, mayBeComment: /^\s*#/.test(text), hasOpenQuote: read?.isOpen ?? false };
  }
}

function separatorOf(line: string): string | undefined {
  const bare = line
    .slice(0, MAX_COLUMNS)
    .replace(/"[^"]*"|\s#\s.*/g, "_")
    .trim();
  const count = (separator: string) => bare.split(separator).length;
  return SEPARATORS.filter((separator) => bare.includes(separator)).sort((a, b) => count(b) - count(a))[0];
}

/** Reads one record of RFC 4180. A quotation mark that does not enclose a whole cell is text. */
function separatedCells(text: string, start: number, separator: string) {
  const cell = new RegExp(` *"([^"]*(?:""[^"]*)*)" *(?:#.*)?(?=[${separator}\n]|$)|[^${separator}\n]*`, "y");
  const cells: string[] = [];
  let isOpen = false;
  cell.lastIndex = start;
  do {
    const [written = "", quoted] = cell.exec(text) ?? [];
    isOpen ||= /^ *"[^"]*$/.test(written);
    cells.push(quoted?.replaceAll('""', '"') ?? written);
  } while (text[cell.lastIndex++] === separator && cells.length < MAX_COLUMNS);
  return { cells, end: cell.lastIndex, isOpen };
}

function looseCells(line: string): string[] {
  const bare = line.replace(/\s#.*/, "");
  const separator = separatorOf(bare);
  if (separator !== undefined) return separatedCells(bare, 0, separator).cells;
  return isKnownName(bare) ? [bare] : bare.trim().split(/\s+/, MAX_COLUMNS);
}

/** Where the columns of a header begin. If wider gaps separate the columns, a name can have a blank. */
function columnStarts(line: string): number[] {
  const header = line.slice(0, MAX_COLUMNS).replace(/\s#\s.*/, "");
  return [...header.matchAll(/\S+( \S+)*/g)].flatMap(({ 0: name, index }, _, names) => {
    const words = [...name.matchAll(/"[^"]*"|\S+/g)];
    const isOneName = isKnownName(name) || (names.length > 1 && !words.every(([word]) => isKnownName(word)));
    return isOneName ? index : words.map((word) => index + word.index);
  });
}

/** Cuts a line below the names of the header, so that a cell can be empty or have blanks. Otherwise splits at gaps. */
function alignedCells(line: string, starts: readonly number[]): string[] {
  const cells = starts.map((start, column) => line.slice(column === 0 ? 0 : start, starts[column + 1]));
  const fits = (start: number, column: number) =>
    column === 0 || ((line[start - 1] ?? " ") === " " && !/^\s+\S/.test(cells[column] ?? ""));
  if (starts.every(fits) && (line.includes("  ") || starts.length === 1)) return cells;
  const bare = line.replace(/\s#(?!\d).*/, "").trim();
  const wide = bare.split(/\s\s+|\t/, MAX_COLUMNS);
  return wide.length === starts.length ? wide : bare.split(/\s+/, MAX_COLUMNS);
}

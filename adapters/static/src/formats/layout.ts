import { TRAFFIC_FIELDS } from "@rollcall/core/adapter";
import {
  HOST_NAMES,
  hasPort,
  isAddress,
  isKnownName,
  isLabel,
  isNumber,
  isSureAddress,
  nameOf,
  OTHER_HOST_NAMES,
} from "./cells.js";
import { type Line, linesOf, rowsOf } from "./rows.js";

/** The header has to be among so many lines. */
const HEADER_LINES = 100;
/** So many rows show what the columns contain. */
const SAMPLE_ROWS = 20;
/** A longer line is no header. */
const HEADER_CHARACTERS = 65_536;
const NAME_THEM = "name the columns host and port in a header row";

type Cells = readonly string[];

/** Where a table begins, and what its columns mean. */
export interface Layout {
  readonly first: Line;
  /** Undefined if the first line has data. */
  readonly names: Cells | undefined;
  readonly host: number;
  /** -1 if there is no such column. */
  readonly port: number;
  /** What was guessed, for a report. */
  readonly doubt?: string;
}

/**
 * Finds a table by the names in its header row, or else by the contents of its columns.
 *
 * @param isNamedSo whether the name of the file says that it is a table
 * @throws TypeError if the columns are ambiguous; the message completes "is not usable: "
 */
export function findLayout(text: string, isNamedSo: boolean): Layout | undefined {
  const lines = firstOf(linesOf(text), HEADER_LINES);
  let unnamed: { readonly first: Line; readonly rows: readonly Cells[] } | undefined;
  let isBelowData = false;
  for (const first of lines) {
    if (first.text.length > HEADER_CHARACTERS) break;
    const sample = firstOf(rowsOf(text, first), SAMPLE_ROWS);
    if (sample[0]?.where !== `line ${first.number}`) continue;
    const [cells = [], ...below] = sample.map((row) => row.cells);
    const names = namesOf(cells);
    const width = cells.filter(Boolean).length;
    if (!isData(cells, below) && !isTitle(cells, below)) {
      const hasPorts = below.some((row) => isNumber(row[names.indexOf("port")]));
      const isFirst = first === lines[0];
      if (hasPorts || (!isBelowData && isHeader(names, below, isFirst, isNamedSo))) {
        const layout = byNames(first, names, below);
        if (isNamedSo || !mayBeHosts(names, below)) return layout;
        const doubt = `it is read as a header row, with the hosts in column ${layout.host + 1}, but may be a line of hosts`;
        return { ...layout, doubt: `${doubt}; ${NAME_THEM}.` };
      }
    }
    if (sample[0].mayBeComment) continue;
    if (!isBelowData && width > 1 && cells.length === below[0]?.length) unnamed ??= { first, rows: [cells, ...below] };
    isBelowData ||= cells.some(isSureAddress);
  }
  return unnamed && byContents(unnamed.first, unnamed.rows.map(beforeComment), isNamedSo);
}

/** The names in a header row, without a comment after them. */
export function namesOf(cells: Cells): string[] {
  return cells.map((cell) => nameOf(cell.replace(/\s#.*/, "")));
}

/** The name of a column can be a number or have a dot, but then the cells below it differ from it. */
function isData(cells: Cells, below: readonly Cells[]): boolean {
  if (below.length === 0) return !cells.every(isLabel);
  const namesHost = namesOf(cells).some((name) => HOST_NAMES.includes(name));
  const isLikeColumn = (cell: string, column: number) =>
    [isAddress, isNumber].some((is) => is(cell) && mostly(below, column, is));
  return cells.some(isSureAddress) || (!namesHost && cells.some(isLikeColumn));
}

/** A title such as "Server list" has a word of a header, but the header below it has more. */
function isTitle(cells: Cells, below: readonly Cells[]): boolean {
  const known = cells.filter(isKnownName).length;
  if (known !== 1) return false;
  const data = below.findIndex((row) => row.some(isSureAddress));
  return below.slice(0, data < 0 ? undefined : data).some((row) => {
    const names = namesOf(row).filter(isKnownName);
    return names.length > 1 || (data >= 0 && names.length > 0);
  });
}

function isHeader(names: Cells, below: readonly Cells[], isFirst: boolean, isNamedSo: boolean): boolean {
  const known = names.filter(isKnownName);
  const namesHost = names.some((name) => HOST_NAMES.includes(name));
  const namesField = names.some((name) => name === "port" || TRAFFIC_FIELDS.includes(name));
  if (namesField && known.length > 1) return true;
  if (known.length === 0) return false;
  if (below.length === 0) return isFirst && isNamedSo;
  if (names.length > 1) return (namesHost && isFirst) || below.some((row) => row.length === names.length);
  return (namesHost || isNamedSo) && (isFirst || isAddress(below[0]?.[0]));
}

/** Whether the supposed table may be lines of hosts: its cells are plain words, and `server` can name a machine. */
function mayBeHosts(names: Cells, below: readonly Cells[]): boolean {
  return names.filter(isKnownName).every((name) => OTHER_HOST_NAMES.includes(name)) && below.flat().every(isLabel);
}

function byNames(first: Line, names: Cells, rows: readonly Cells[]): Layout {
  const port = names.indexOf("port");
  const host = hostColumn(names, rows);
  const twice = [names[host], "port", ...TRAFFIC_FIELDS].find(
    (name = "") => name && names.indexOf(name) !== names.lastIndexOf(name),
  );
  const layout = { first, names, host, port };
  if (twice) return { ...layout, doubt: `only the first of the columns ${twice} is read; rename the others.` };
  const rival = otherHostColumn(names, rows, host);
  if (rival >= 0) {
    const [taken, other] = [host, rival].map((column) => `column ${column + 1} (${names[column]})`);
    const advice = "name the right column host, and remove the other.";
    return { ...layout, doubt: `the hosts are read from ${taken}, but ${other} may have them; ${advice}` };
  }
  if (port >= 0 || mostly(rows, host, hasPort)) return layout;
  const other = names.findIndex(
    (name, column) => !isKnownName(name) && mostly(rows, column, /ports?$/.test(name) ? isNumber : isUsualPort),
  );
  return other < 0
    ? layout
    : { ...layout, doubt: `column ${other + 1} may have ports, and is not read; ${NAME_THEM}.` };
}

function hostColumn(names: Cells, rows: readonly Cells[]): number {
  const port = names.indexOf("port");
  const name = [...HOST_NAMES, ...OTHER_HOST_NAMES].find((known) => names.includes(known));
  const named = name === undefined ? undefined : names.indexOf(name);
  if (named !== undefined && (HOST_NAMES.includes(name ?? "") || port >= 0 || mostly(rows, named, isAddress)))
    return named;
  const found = columnsWith(rows, isSureAddress);
  const others = [...names.keys()].filter((column) => !isKnownName(names[column] ?? ""));
  const host = found[0] ?? named ?? (others.length === 1 ? others[0] : undefined);
  if (host === undefined || found.length > 1) throw new TypeError(`its header row has no column host; ${NAME_THEM}`);
  return host;
}

/** Finds a second column that can be the host, by its name or its cells. Returns -1 if there is none. */
function otherHostColumn(names: Cells, rows: readonly Cells[], host: number): number {
  const taken = names[host] ?? "";
  const hasAddresses = mostly(rows, host, isAddress);
  const isClear = HOST_NAMES.includes(taken) || (isKnownName(taken) && hasAddresses);
  // If the chosen column is convincing, another column needs full domain names, not a word or `t3.micro`.
  const hostName = isClear || hasAddresses ? /^([\w-]+\.){2,}[a-z]+\.?$/i : /^[a-z][\w.-]*$/i;
  return names.findIndex((name, column) => {
    const cells = rows.filter((row) => row[column] && row[column] !== row[host]).map((row) => row[column] ?? "");
    if (cells.length === 0 || name === "port" || TRAFFIC_FIELDS.includes(name)) return false;
    if (HOST_NAMES.includes(name) || (!isClear && OTHER_HOST_NAMES.includes(name))) return true;
    const isConstant = cells.length > 1 && new Set(cells).size === 1;
    return !isConstant && cells.some((cell) => isSureAddress(cell) || hostName.test(cell));
  });
}

/** Lines can have several hosts each. They are a table if their columns differ in kind. */
function byContents(first: Line, all: readonly Cells[], isNamedSo: boolean): Layout | undefined {
  const [top = [], ...below] = all;
  if (top.length < 2) return undefined;
  const sure = columnsWith(below, isSureAddress);
  const addresses = sure.length > 0 ? sure : columnsWith(below, isAddress);
  const numbers = columnsWith(below, isNumber);
  const hasHeader = top.every(isLabel) && addresses.length + numbers.length > 0;
  const rows = hasHeader ? below : all;
  const names = hasHeader ? namesOf(top) : undefined;
  const guess = (host: number, port: number): Layout => {
    const doubt = `it looks like ${hasHeader ? "a header row" : "a table"}, and the hosts are read from column ${host + 1}; ${NAME_THEM}.`;
    return { first, names, host, port, doubt };
  };
  if (hasHeader && top.length === 2 && numbers[0] === 1) return guess(0, 1);

  const words = columnsWith(rows, (cell) => cell !== "" && !isNumber(cell) && !isAddress(cell));
  const repeats = columnsWith(rows, (cell) => cell !== "" && !isNumber(cell) && !isSureAddress(cell)).some(
    (column) =>
      !numbers.includes(column + 1) &&
      new Set(rows.map((row) => row[column])).size < rows.filter((row) => row[column]).length,
  );
  const hasText = words.some((column) => !numbers.includes(column + 1) || addresses.length > 0);
  const isTable =
    ((repeats || hasText) && (isNamedSo || addresses.length + numbers.length > 0)) ||
    (hasHeader && (isNamedSo || numbers.length > 0));
  if (!isTable) return undefined;
  const [host] = addresses;
  const ports =
    host === undefined || mostly(rows, host, hasPort)
      ? []
      : numbers.filter((column) => column > host || mostly(rows, column, isUsualPort));
  if (host === undefined || addresses.length > 1 || ports.some((column) => column !== host + 1)) {
    throw new TypeError(
      `line ${first.number} begins a table whose columns are unknown; ${NAME_THEM}, or write one host in each line`,
    );
  }
  return guess(host, ports[0] ?? -1);
}

function beforeComment(cells: Cells): Cells {
  const at = cells.findIndex((cell) => cell.includes("#"));
  return at < 0 ? cells : cells.slice(0, at + 1).map((cell) => cell.replace(/#.*/s, "").trim());
}

function isUsualPort(cell: string): boolean {
  return /^(80|443|\d{4,5})$/.test(cell);
}

function columnsWith(rows: readonly Cells[], holds: (cell: string) => boolean): number[] {
  return [...(rows[0] ?? []).keys()].filter((column) => mostly(rows, column, holds));
}

function mostly(rows: readonly Cells[], column: number, holds: (cell: string) => boolean): boolean {
  return 2 * rows.filter((row) => holds(row[column] ?? "")).length > rows.length;
}

function firstOf<Item>(items: Iterable<Item>, count: number): Item[] {
  const taken: Item[] = [];
  for (const item of items) if (taken.push(item) === count) break;
  return taken;
}

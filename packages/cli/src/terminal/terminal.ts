import { styleText } from "node:util";

export type Style = Parameters<typeof styleText>[0];

/** Applies a style to a text, or returns the text unchanged. */
export type Palette = (style: Style, text: string) => string;

export const plainPalette: Palette = (_style, text) => text;

// `styleText` would check the process's own stdout; `paletteFor` checks the given output.
const colourfulPalette: Palette = (style, text) => styleText(style, text, { validateStream: false });

export interface Output {
  write(text: string): unknown;
  readonly isTTY?: boolean | undefined;
  /** The size of the terminal. */
  readonly columns?: number | undefined;
  readonly rows?: number | undefined;
}

export interface Input {
  readonly isTTY?: boolean | undefined;
  /** Passes on each key at once, and Ctrl-C as a character. */
  setRawMode?(isRaw: boolean): unknown;
  on(event: "data", listener: (data: Buffer | string) => void): unknown;
  off(event: "data", listener: (data: Buffer | string) => void): unknown;
  resume(): unknown;
  pause(): unknown;
  /** For commands that read a file from their input. */
  [Symbol.asyncIterator]?(): AsyncIterator<Buffer | string>;
}

/** The streams and environment that a command uses. */
export interface Terminal {
  readonly stdout: Output;
  /** For error messages and questions. */
  readonly stderr: Output;
  /** For answers and keys. Without it, commands ask nothing. */
  readonly stdin?: Input | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/**
 * Colours for a terminal, none for a file or a pipe. `NO_COLOR` (no-color.org) turns them off. `FORCE_COLOR` turns them
 * on and wins over `NO_COLOR`. An empty value counts as not set.
 */
export function paletteFor(output: Output, env: Readonly<Record<string, string | undefined>>): Palette {
  const { FORCE_COLOR, NO_COLOR, TERM } = env;
  if (FORCE_COLOR) return FORCE_COLOR === "0" ? plainPalette : colourfulPalette;
  return output.isTTY && !NO_COLOR && TERM !== "dumb" ? colourfulPalette : plainPalette;
}

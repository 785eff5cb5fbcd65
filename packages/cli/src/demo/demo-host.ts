import type { Explain, Palette } from "./output/style.js";

/** What the command line gives to a demonstration. */
export interface DemoHost {
  readonly stdout: { write(text: string): unknown };
  readonly stderr: { write(text: string): unknown };
  readonly palette: Palette;
  readonly explain: Explain;
  /** Ctrl-C, and the exit code after it. */
  readonly interruption: { readonly signal: AbortSignal; readonly exitCode: number };
}

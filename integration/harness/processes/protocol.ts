/** What a program reports, as a line of JSON on its standard output. */
export interface ProgramEvent {
  readonly kind: string;
}

/** The beginning of a line that is an event. */
export const EVENT_START = '{"kind":';

/** The functions that a program serves, by name. Arguments and results are structured clones. */
export type Handlers = Record<string, (...args: never[]) => unknown>;

export interface Request {
  readonly id: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

export interface Response {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

/** The time on the monotonic clock that all processes of this machine share, in milliseconds. */
export const now = () => Number(process.hrtime.bigint()) / 1e6;

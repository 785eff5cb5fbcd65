/** The argument of a service process, as JSON. */
export interface ServiceSetup {
  readonly host: string;
  readonly contacts: readonly string[];
  /** How many nodes have to be present before the first becomes up. */
  readonly formationOf: number;
}

/** An issued number. Each series counts from 1 without gaps. A new series starts when state is lost. */
export type Given = readonly [series: string, number: number];

export interface FailedCall {
  readonly at: number;
  readonly code: string;
  readonly message: string;
}

/**
 * The output of a service process, as lines of JSON. `at` is the time on the machine's monotonic clock, in
 * milliseconds.
 */
export type ServiceLine =
  | { readonly kind: "up"; readonly at: number }
  | {
      readonly kind: "activated";
      readonly at: number;
      readonly series: string;
      readonly last: number;
      /** Whether the instance started without state. */
      readonly isNew: boolean;
    }
  | {
      readonly kind: "calls";
      readonly at: number;
      readonly given: readonly Given[];
      readonly failed: readonly FailedCall[];
      readonly underWay: number;
    }
  | { readonly kind: "terminated"; readonly at: number; readonly reason: "left" | "downed" };

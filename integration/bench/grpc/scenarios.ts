export interface Behaviour {
  readonly zone?: string;
  /** How long a call takes. Default: 20. */
  readonly ms?: number;
  /** The part of the calls that fail at once, with `INTERNAL`. */
  readonly fails?: number;
  /** Whether it handles one call at a time. */
  readonly isSerial?: boolean;
  /** `late`: after the streams were opened. `withdrawn`: until a third of the calls were made. */
  readonly listed?: "late" | "withdrawn";
}

export interface Scenario {
  readonly servers: readonly Behaviour[];
  /** The zone of the client. */
  readonly zone?: string;
  /** Number of idle streams. */
  readonly streams?: number;
}

const times = (count: number, behaviour: Behaviour = {}) => Array.from({ length: count }, () => behaviour);

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  healthy: { servers: times(3) },
  "one slow": { servers: [...times(2), { ms: 200 }] },
  "one broken": { servers: [...times(2), { fails: 1 }] },
  "all fail a fifth": { servers: times(3, { fails: 0.2 }) },
  streams: { servers: [...times(3), { listed: "late" }], streams: 30 },
  "a small zone": { servers: [..."abbbbcccc"].map((zone) => ({ zone, ms: 10, isSerial: true })), zone: "a" },
  "a scale-down": { servers: [...times(2), ...times(4, { listed: "withdrawn" })] },
};

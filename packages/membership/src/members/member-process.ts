/** Where an operator finds the process of a member. */
export interface MemberProcess {
  /** The name of the machine, the container or the pod. */
  readonly hostname: string;
  readonly pid: number;
}

/** The limit of Linux. Every member keeps the host names of all others. */
const MAX_HOSTNAME = 64;

/** Undefined if the value is invalid. Replaces control characters, because terminals show the host name. */
export function readProcess(given: unknown): MemberProcess | undefined {
  const { hostname, pid } = Object(given) as Readonly<Record<string, unknown>>;
  if (typeof hostname !== "string" || typeof pid !== "number" || !Number.isSafeInteger(pid)) return undefined;
  return Object.freeze({ hostname: hostname.slice(0, MAX_HOSTNAME).replace(/\p{C}/gu, "?"), pid });
}

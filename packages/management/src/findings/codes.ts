/** Alerts depend on these names, so a released code is never renamed or given another meaning. */
export const FINDING_CODES = [
  // Joining
  "NODE_NOT_UP",
  "NO_MEMBERS_FOUND",
  "FORMED_ALONE",
  "NODE_CANNOT_JOIN",
  "LISTED_NOT_JOINED",
  "NODE_LEAVING",
  "NODE_ENDED",
  "NODE_NEVER_READY",
  "NODE_NOT_READY",
  "NODE_IS_SPARE",
  "DISCOVERY_FAILING",
  "REGISTRATION_FAILING",
  "SERVICE_SHARED",
  "ADDRESS_SHARED",
  "ADDRESS_LOST",
  "ADDRESS_UNREACHABLE",
  // Members
  "MEMBER_SUSPECTED",
  "MEMBER_UNREACHABLE",
  "MEMBER_PARTLY_REACHABLE",
  "LINK_BROKEN",
  "NODE_ISOLATED",
  "PROCESS_ENDED",
  "MEMBER_CRASHED",
  "MEMBER_LOST",
  "MEMBER_DOWNED",
  "RECENT_CRASHES",
  "NO_LEADER",
  "SUSPENDED_BY_PARTITION",
  "SUSPENDED_BY_REGISTRY",
  "SETTINGS_DIFFER",
  "TOO_FEW_MEMBERS",
  "EVENT_LOOP_SLOW",
  "MEMORY_NEAR_LIMIT",
  "NO_REPORT",
  "MANAGEMENT_UNREACHABLE",
  // Calls and actors
  "CALLS_FAILING",
  "CALLS_RECOVERED",
  "SINGLETON_NOT_RUNNING",
  "ENTITIES_UNAVAILABLE",
  "ENTITY_CANNOT_START",
  "ENTITY_OVERLOADED",
  "ENTITY_SLOW",
  "ENTITY_LOADING_SLOW",
  "SENDS_STUCK",
  "SENDS_REJECTED",
  "SENDS_HELD_UP",
  "RECEIPTS_NEAR_LIMIT",
  "MESSAGES_DROPPED",
  // Storage and leases
  "STORE_FAILING",
  "STORE_SLOW",
  "STORE_MISMATCH",
  "STORE_WENT_BACK",
  "KEYS_GIVEN_AWAY",
  "KEYS_CONTESTED",
  "STATE_UNREADABLE",
  "STATE_TOO_NEW",
  "STATE_NEAR_LIMIT",
  "LEASES_FAILING",
  "LEASE_LOST",
  // Alarms, jobs and workers
  "ALARM_FAILING",
  "ALARM_INTERRUPTED",
  "ALARMS_OVERDUE",
  "ALARMS_GIVEN_UP",
  "JOB_FAILING",
  "JOB_INTERRUPTED",
  "JOB_OVERDUE",
  "JOB_MISSED",
  "JOB_STORE_FAILING",
  "WORKERS_MISSING",
  "WORKERS_NOT_HOSTED",
  "WORKER_KEYS_UNAVAILABLE",
  // Protection
  "PORT_OPEN",
  "SECRET_IS_PLACEHOLDER",
  "SECURITY_IN_TRANSITION",
  "PROTECTION_TURNED_OFF",
  "TLS_RELOAD_FAILED",
  "TLS_FILES_FLAWED",
  "CERTIFICATE_EXPIRING",
  "CERTIFICATE_EXPIRED",
  "CERTIFICATE_UNTRUSTED",
] as const;

/** The kind of a finding. Later releases can add codes. */
export type FindingCode = (typeof FINDING_CODES)[number];

interface Coded {
  readonly code?: FindingCode;
  readonly includes?: readonly FindingCode[];
}

/** The codes of these findings and of those that they stand for, each once. */
export function codesOf(...findings: readonly Coded[]): FindingCode[] {
  return [
    ...new Set(findings.flatMap(({ code, includes = [] }) => (code === undefined ? includes : [code, ...includes]))),
  ];
}

/** The field `includes` of a finding that also stands for `others`. */
export function including(finding: Coded, others: readonly Coded[]): Pick<Coded, "includes"> {
  const includes = codesOf(finding, ...others).slice(1);
  return includes.length === 0 ? {} : { includes };
}

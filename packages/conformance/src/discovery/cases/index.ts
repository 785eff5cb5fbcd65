import type { ConformanceGroup } from "../context/case-context.js";
import { announcing } from "./announcing.js";
import { changes } from "./changes.js";
import { connections } from "./connections.js";
import { credentials } from "./credentials.js";
import { disposal } from "./disposal.js";
import { endings } from "./endings.js";
import { escaping } from "./escaping.js";
import { failures } from "./failures.js";
import { handles } from "./handles.js";
import { identity } from "./identity.js";
import { idle } from "./idle.js";
import { interruptions } from "./interruptions.js";
import { listings } from "./listings.js";
import { lookups } from "./lookups.js";
import { readiness } from "./readiness.js";
import { records } from "./records.js";
import { refusals } from "./refusals.js";
import { removals } from "./removals.js";
import { renewing } from "./renewing.js";
import { replacement } from "./replacement.js";
import { sharing } from "./sharing.js";
import { watches } from "./watches.js";
import { withdrawing } from "./withdrawing.js";
import { writes } from "./writes.js";

/** All cases, in the order in which an author should fix failures. */
export const CONFORMANCE_GROUPS: readonly ConformanceGroup[] = Object.freeze([
  identity,
  listings,
  lookups,
  changes,
  watches,
  endings,
  disposal,
  failures,
  interruptions,
  credentials,
  records,
  announcing,
  escaping,
  renewing,
  withdrawing,
  readiness,
  writes,
  replacement,
  removals,
  refusals,
  handles,
  connections,
  sharing,
  idle,
]);

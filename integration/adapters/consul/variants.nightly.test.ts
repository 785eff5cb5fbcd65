import { onlyGroups } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { consulConformance } from "./conformance.ts";

// The variants differ only in how they register.
const REGISTERING = [
  "announcing",
  "escaping",
  "renewing",
  "withdrawing",
  "readiness",
  "unconfirmed writes",
  "replacement",
  "removed or lost",
];

consulConformance(onlyGroups(...REGISTERING), "consul with TCP checks");
consulConformance(onlyGroups(...REGISTERING, "handles", "connections"), "consul without an agent");

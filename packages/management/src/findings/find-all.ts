import { addressFindings } from "./addresses.js";
import { entityFindings } from "./entities.js";
import { type Finding, SEVERITIES } from "./finding.js";
import { historyFindings } from "./history.js";
import { joinFindings } from "./join-findings.js";
import { loadFindings } from "./load-findings.js";
import type { Picture } from "./picture.js";
import { reachabilityFindings } from "./reachability-findings.js";
import { singletonFindings } from "./singletons.js";

/** Everything that needs attention. The first one is the answer to "what is wrong". */
export function findAll(picture: Picture): Finding[] {
  const found = [
    ...addressFindings(picture),
    ...joinFindings(picture),
    ...reachabilityFindings(picture),
    ...singletonFindings(picture),
    ...entityFindings(picture),
    ...loadFindings(picture),
    ...historyFindings(picture),
  ];
  const rank = ({ severity }: Finding) => SEVERITIES.indexOf(severity);
  return found.sort((a, b) => rank(a) - rank(b));
}

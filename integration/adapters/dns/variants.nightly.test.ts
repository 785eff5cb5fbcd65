import { onlyGroups } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { dnsConformance } from "./conformance.ts";
import { otherNameServers } from "./name-servers.ts";

// The servers differ only in the form of their responses.
for (const server of await otherNameServers()) {
  await dnsConformance(onlyGroups("listings", "malformed records"), server);
}

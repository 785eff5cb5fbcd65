/** A member with a tolerant failure detector: `flooded-member.ts SECRET [CONTACT…]`, with `-` for no secret. */

import { ClusterSystem, SWIM_PRESETS } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { serve } from "../../../harness/processes/parent.ts";

const [secret, ...contacts] = process.argv.slice(2);

const system = await ClusterSystem.start("orders", (settings) => {
  settings.node.port = 0;
  settings.discovery = inMemoryDiscovery(contacts);
  settings.announce = false;
  settings.secret = secret === "-" ? undefined : secret;
  settings.failureDetector = { ...SWIM_PRESETS.wan };
});
const handlers = {
  address: () => system.cluster.self.address,
  report() {
    const { members, associations, held, rejections } = system.cluster.explain();
    const { rss } = process.memoryUsage();
    const statuses = members.map(({ status }) => status);
    return { statuses, rss, associations, held, rejections };
  },
};
export type FloodedHandlers = typeof handlers;
serve(handlers);

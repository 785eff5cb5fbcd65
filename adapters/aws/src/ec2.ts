import { type DefinedDiscovery, unreadable } from "@rollcall/core";
import { requireOption } from "@rollcall/core/adapter";
import { Api } from "./api.js";
import { describeMachines } from "./machines.js";
import { EC2_RULES, type Ec2DiscoveryOptions, NODE_PORT, readAwsOptions } from "./options.js";
import { polling } from "./polling.js";
import { EC2 } from "./sdk.js";

/**
 * Lists the EC2 instances that match tags or filters, by their private addresses. It needs `@aws-sdk/client-ec2`, and
 * cannot announce.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option
 */
export function ec2Discovery(given: Ec2DiscoveryOptions): DefinedDiscovery {
  const options = readAwsOptions("ec2Discovery", given, EC2_RULES);
  const port = options.port ?? NODE_PORT;
  const [tags, others] = [Object.entries(options.tags ?? {}), Object.entries(options.filters ?? {})];
  requireOption("ec2Discovery", "tags", tags.length + others.length > 0, "given, unless there are filters");
  const filters = Object.fromEntries([...tags.map(([key, values]) => [`tag:${key}`, values]), ...others]);
  const isDistinct = Object.keys(filters).length === tags.length + others.length;
  requireOption("ec2Discovery", "filters", isDistinct, "without a tag that is also in tags");
  const name = `ec2(${[...tags, ...others].map(([key, values]) => `${key}=${values}`).join(" ")})`;
  const api = new Api(name, EC2, options);
  return polling(name, options, {
    async find(call) {
      const { machines, requests } = await describeMachines(api, filters, call);
      const instances = machines.map(({ id, host, metadata }) =>
        host ? { id, host, port, metadata } : unreadable(`${id} has no private address.`),
      );
      return { instances, requests };
    },
    describeQuery() {
      const conditions = Object.entries(filters).map(([key, values]) => `${key} is ${[values].flat().join(" or ")}`);
      return `Amazon EC2 ${api.describeDestination()} for the instances whose ${conditions.join(" and whose ")}, with the port ${port}`;
    },
    dispose: () => api.dispose(),
  });
}

import { type DefinedDiscovery, unreadable } from "@rollcall/core";
import { Api } from "./api.js";
import { describeMachines } from "./machines.js";
import { EC2_RULES, type Ec2DiscoveryOptions, listOf, NODE_PORT, readAwsOptions } from "./options.js";
import { polling } from "./polling.js";
import { EC2 } from "./sdk.js";

/**
 * Lists the EC2 instances with some tags, by their private addresses. It needs `@aws-sdk/client-ec2`, and cannot
 * announce.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option
 */
export function ec2Discovery(given: Ec2DiscoveryOptions): DefinedDiscovery {
  const options = readAwsOptions("ec2Discovery", given, EC2_RULES);
  const port = options.port ?? options.defaultPort ?? NODE_PORT;
  const tags = Object.entries(options.tags);
  const filters = tags.map(([key, values]) => ({ Name: `tag:${key}`, Values: listOf(values) }));
  const name = `ec2(${tags.map(([key, values]) => `${key}=${values}`).join(" ")})`;
  const api = new Api(name, EC2, options);
  return polling(name, options, {
    async find(call) {
      const { machines, requests } = await describeMachines(api, filters, call);
      const instances = machines.map(({ id, host, zone }) =>
        host ? { id, host, port, ...(zone && { metadata: { zone } }) } : unreadable(`${id} has no private address.`),
      );
      return { instances, requests };
    },
    dispose: () => api.dispose(),
  });
}

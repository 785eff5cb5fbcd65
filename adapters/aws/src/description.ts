import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { invalidUrl, withParts } from "@rollcall/core/adapter";
import { cloudMapDiscovery } from "./cloud-map.js";
import { ec2Discovery } from "./ec2.js";
import { ecsDiscovery } from "./ecs.js";

const TYPES = { port: "number", client: "object" } as const;

/** These URLs name no server, so what follows `//` begins the path. */
function pathOf({ scheme, servers, path }: AdapterUrl): string {
  if (servers.length > 1) throw invalidUrl(`${scheme}: the URL can have only one name before the service`);
  return [...servers, path].join("/");
}

/** Reads `ecs:` URLs, for `discoveryFromUrl` and the command line. */
export const ecsAdapter: AdapterDescription = {
  schemes: ["ecs"],
  examples: ["ecs:shop/orders?region=eu-west-1"],
  whenEmpty: "ECS responded, and has no such task with an address that is not stopping.",
  optionTypes: { ...TYPES, service: "repeatable", family: "repeatable", ec2Client: "object" },
  discovery(url) {
    // The ARN of a cluster contains a slash.
    const [, cluster, service] = /^(arn:[^/]*\/[^/]*|[^/]*)\/?(.*)$/s.exec(pathOf(url)) ?? [];
    return ecsDiscovery(withParts({ cluster, service: service ? service.split(",") : undefined }, url.options));
  },
};

/** Reads `ec2:` URLs, for `discoveryFromUrl` and the command line. */
export const ec2Adapter: AdapterDescription = {
  schemes: ["ec2"],
  examples: ["ec2:cluster=orders?region=eu-west-1"],
  whenEmpty: "EC2 responded, and has no pending or running instance with these tags in this region.",
  optionTypes: TYPES,
  syntax: "words",
  discovery({ path, options }) {
    const written = path.split(",").map((tag) => tag.split(/=(.*)/s, 2));
    // A repeated key allows several values.
    const valuesOf = (key?: string) => written.filter(([name]) => name === key).map(([, value]) => value);
    const tags = Object.fromEntries(written.map(([key]) => [key, valuesOf(key)]));
    return ec2Discovery({ tags, ...withParts({ tags: path && tags }, options) });
  },
};

/** Reads `cloudmap:` URLs, for `discoveryFromUrl` and the command line. */
export const cloudMapAdapter: AdapterDescription = {
  schemes: ["cloudmap"],
  examples: ["cloudmap:shop.local/orders?region=eu-west-1"],
  whenEmpty: "Cloud Map responded, and has no instance of this service in this namespace.",
  optionTypes: { ...TYPES, service: "repeatable", defaultPort: "number" },
  discovery(url) {
    const [namespace = "", service = ""] = pathOf(url).split(/\/(.*)/s);
    const options = withParts({ namespace, service: service ? service.split(",") : undefined }, url.options);
    return cloudMapDiscovery({ namespace, service, ...options });
  },
};

import type { AdapterDescription } from "@rollcall/core";
import { cloudMapDiscovery } from "./cloud-map.js";
import { ec2Discovery } from "./ec2.js";
import { ecsDiscovery } from "./ecs.js";

/** Reads `ecs:` URLs, for `discoveryFromUrl` and the command line. */
export const ecsAdapter: AdapterDescription = {
  schemes: ["ecs"],
  examples: ["ecs:shop/orders?region=eu-west-1"],
  whenEmpty: "ECS responded, and has no such task with an address that is not stopping.",
  discovery({ servers, path, options }) {
    // The ARN of a cluster contains a slash.
    const [, cluster, service] = /^(arn:[^/]*\/[^/]*|[^/]*)\/?(.*)$/s.exec([...servers, path].join("/")) ?? [];
    return ecsDiscovery({ ...(cluster && { cluster }), ...(service && { service: service.split(",") }), ...options });
  },
};

/** Reads `ec2:` URLs, for `discoveryFromUrl` and the command line. */
export const ec2Adapter: AdapterDescription = {
  schemes: ["ec2"],
  examples: ["ec2:cluster=orders?region=eu-west-1"],
  whenEmpty: "EC2 responded, and has no pending or running instance with these tags in this region.",
  syntax: "words",
  discovery({ path, options }) {
    const written = path.split(",").map((tag) => tag.split(/=(.*)/s, 2));
    // A repeated key allows several values.
    const valuesOf = (key?: string) => written.filter(([name]) => name === key).map(([, value]) => value);
    const tags = Object.fromEntries(written.map(([key]) => [key, valuesOf(key)]));
    return ec2Discovery({ tags, ...options });
  },
};

/** Reads `cloudmap:` URLs, for `discoveryFromUrl` and the command line. */
export const cloudMapAdapter: AdapterDescription = {
  schemes: ["cloudmap"],
  examples: ["cloudmap:shop.local/orders?region=eu-west-1"],
  whenEmpty: "Cloud Map responded, and has no instance of this service in this namespace.",
  discovery({ servers, path, options }) {
    const [namespace = "", service = ""] = [...servers, path].join("/").split(/\/(.*)/s);
    return cloudMapDiscovery({ namespace, service: service.split(","), ...options });
  },
};

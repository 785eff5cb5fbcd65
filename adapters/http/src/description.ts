import type { AdapterDescription, ServiceDiscovery } from "@rollcall/core";
import { invalidUrl, withParts } from "@rollcall/core/adapter";
import type { HttpDiscoveryOptions } from "./options.js";

/** Describes the URLs of the adapter with this factory. */
export function describeAdapter(create: (options: HttpDiscoveryOptions) => ServiceDiscovery): AdapterDescription {
  return {
    schemes: ["http", "https"],
    examples: ["https://registry.example/targets?service=orders"],
    whenEmpty: "The server responded with an empty list.",
    optionTypes: { defaultPort: "number", maxBytes: "number", tls: "group", parse: "object" },
    syntax: "http",
    discovery({ path, options }) {
      if (/^\w+:\/\/[^/]*\//.test(path)) return create({ url: path, ...withParts({ url: path }, options) });
      throw invalidUrl(
        "an HTTP URL needs the path of its listing; for a registry write consul:SERVICE?url=URL or etcd:SERVICE?url=URL",
      );
    },
  };
}

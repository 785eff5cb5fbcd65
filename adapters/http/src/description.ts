import type { AdapterDescription } from "@rollcall/core";
import { invalidUrl, withParts } from "@rollcall/core/adapter";
import { httpDiscovery } from "./discovery.js";

/** Reads `http:` URLs, for `discoveryFromUrl` and the command line. */
export const httpAdapter: AdapterDescription = {
  schemes: ["http", "https"],
  examples: ["https://registry.example/targets?service=orders"],
  whenEmpty: "The server responded with an empty list.",
  optionTypes: { defaultPort: "number", maxBytes: "number", tls: "group", parse: "object" },
  syntax: "http",
  discovery({ path, options }) {
    if (/^\w+:\/\/[^/]*\//.test(path)) return httpDiscovery({ url: path, ...withParts({ url: path }, options) });
    throw invalidUrl(
      "an HTTP URL needs the path of its listing; for a registry write consul:SERVICE?url=URL or etcd:SERVICE?url=URL",
    );
  },
};

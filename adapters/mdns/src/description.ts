import type { AdapterDescription } from "@rollcall/core";
import { withParts } from "@rollcall/core/adapter";
import { createDiscovery } from "./discovery.js";

/** Reads `mdns:` URLs, for `discoveryFromUrl` and the command line. */
export const mdnsAdapter: AdapterDescription = {
  schemes: ["mdns"],
  examples: ["mdns:orders"],
  whenEmpty:
    "No instance on the local network responded. Routers and most container networks do not forward multicast.",
  optionTypes: { interfaces: "list", port: "number", maxInstances: "number" },
  syntax: "name",
  discovery: ({ path, options }) => createDiscovery({ service: "", ...withParts({ service: path }, options) }),
};

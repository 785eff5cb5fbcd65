import type { AdapterDescription } from "@rollcall/core";
import { createDiscovery } from "./discovery.js";

/** Reads `mdns:` URLs, for `discoveryFromUrl` and the command line. */
export const mdnsAdapter: AdapterDescription = {
  schemes: ["mdns"],
  examples: ["mdns:orders"],
  whenEmpty: "No node on the local network responded. Routers and most container networks do not forward multicast.",
  syntax: "name",
  discovery: ({ path, options }) => createDiscovery({ service: path, ...options }),
};

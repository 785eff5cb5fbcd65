import type { AdapterDescription } from "@rollcall/core";
import { execDiscovery } from "./discovery.js";

/** Reads `exec:` URLs, for `discoveryFromUrl` and the command line. */
export const execAdapter: AdapterDescription = {
  schemes: ["exec"],
  examples: ["'exec:discover -q addrs provider=gce tag_value=orders?defaultPort=7337'"],
  whenEmpty: "The program exited with code 0, and printed no address.",
  optionTypes: { defaultPort: "number", maxBytes: "number", command: "object", parse: "object" },
  syntax: "words",
  discovery({ path, options }) {
    const words = path.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
    const command = words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2"));
    return execDiscovery({ command, ...options });
  },
};

import type { AdapterDescription, ServiceDiscovery } from "@rollcall/core";
import type { ExecDiscoveryOptions } from "./options.js";

/** Describes the URLs of the adapter with this factory. */
export function describeAdapter(create: (options: ExecDiscoveryOptions) => ServiceDiscovery): AdapterDescription {
  return {
    schemes: ["exec"],
    examples: ["'exec:discover -q addrs provider=gce tag_value=orders?defaultPort=7337'"],
    whenEmpty: "The program exited with code 0, and printed no address.",
    optionTypes: { defaultPort: "number", maxBytes: "number", command: "object", parse: "object" },
    syntax: "words",
    discovery({ path, options }) {
      const words = path.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
      const command = words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2"));
      return create({ command, ...options });
    },
  };
}

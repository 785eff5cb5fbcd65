import type { AdapterDescription, ServiceDiscovery } from "@rollcall/core";
import type { StaticFileOptions, StaticListOptions } from "./options.js";

interface Factory {
  (instances: readonly string[], options: StaticListOptions): ServiceDiscovery;
  (options: StaticFileOptions): ServiceDiscovery;
}

/** Describes the URLs of the adapter with this factory. */
export function describeAdapter(create: Factory): AdapterDescription {
  return {
    schemes: ["static"],
    examples: ["static:10.0.0.7:7000,10.0.0.8:7000", "static:?file=nodes.txt"],
    whenEmpty: "The list can be read, and has no entries.",
    optionTypes: { defaultPort: "number" },
    syntax: "name",
    discovery({ path, options }) {
      // The factory says what is missing or too much.
      if (path === "") return create(options as { file: string });
      return create(path.match(/[^\s,]+/g) ?? [path], options);
    },
  };
}

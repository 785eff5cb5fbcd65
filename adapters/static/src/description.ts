import type { AdapterDescription } from "@rollcall/core";
import { staticDiscovery } from "./discovery.js";

/** Reads `static:` URLs, for `discoveryFromUrl` and the command line. */
export const staticAdapter: AdapterDescription = {
  schemes: ["static"],
  examples: ["static:10.0.0.7:7000,10.0.0.8:7000", "static:?file=nodes.txt"],
  whenEmpty: "The list can be read, and has no entries.",
  optionTypes: { defaultPort: "number" },
  syntax: "name",
  discovery({ path, options }) {
    // The factory says what is missing or too much.
    if (path === "") return staticDiscovery(options as { file: string });
    return staticDiscovery(path.match(/[^\s,]+/g) ?? [path], options);
  },
};

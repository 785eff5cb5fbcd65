import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { urlsOf } from "@rollcall/core/adapter";
// with-backend: import { myRegistryBackend } from "./backend.js";
import { myRegistryDiscovery } from "./discovery.js";

/** The factory validates the parameters. */
function optionsOf(url: AdapterUrl) {
  const [server = "http://127.0.0.1:8080"] = urlsOf(url, 8080);
  return { url: server, service: url.path, ...url.options };
}

/** Reads `my-registry:` URLs. The command line finds it by `rollcall.schemes` in package.json. */
export const myRegistryAdapter: AdapterDescription = {
  schemes: ["my-registry"],
  examples: ["my-registry://127.0.0.1:8080/orders"],
  discovery: (url) => myRegistryDiscovery(optionsOf(url)),
  // with-backend: backend: (url) => myRegistryBackend(optionsOf(url)),
};

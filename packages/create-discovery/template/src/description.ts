import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { invalidUrl, urlsOf, withParts } from "@rollcall/core/adapter";
// with-backend: import { myRegistryBackend } from "./backend.js";
import { myRegistryDiscovery } from "./discovery.js";

/** Each part of the URL is used or refused. The factory validates the parameters. */
function optionsOf(url: AdapterUrl) {
  const [server, second] = urlsOf(url, 8080);
  if (second !== undefined) throw invalidUrl("my-registry: a URL can have one server");
  return { url: "http://127.0.0.1:8080", service: "", ...withParts({ url: server, service: url.path }, url.options) };
}

/** Reads `my-registry:` URLs. The command line finds it by `rollcall.schemes` in package.json. */
export const myRegistryAdapter: AdapterDescription = {
  schemes: ["my-registry"],
  examples: ["my-registry://127.0.0.1:8080/orders"],
  // Declare each option that is no string, and whose name does not end in Ms.
  optionTypes: { tls: "group" },
  discovery: (url) => myRegistryDiscovery(optionsOf(url)),
  // with-backend: backend: (url) => myRegistryBackend(optionsOf(url)),
};

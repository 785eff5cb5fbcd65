import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { invalidUrl, withParts } from "@rollcall/core/adapter";
import { sqliteBackend } from "./backend.js";
import { sqliteStore } from "./store.js";
import { requireStoreFile } from "./store-file.js";

function optionsOf({ path, options: { service: _, ...options } }: AdapterUrl) {
  return { path, ...withParts({ path }, options) };
}

/** Reads `sqlite:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const sqliteAdapter: AdapterDescription = {
  schemes: ["sqlite"],
  examples: ["sqlite:data/shop.db?service=orders"],
  whenEmpty: "The file has no row for this service that has not expired.",
  optionTypes: {},
  syntax: "file",
  discovery(url) {
    const { service } = url.options;
    if (!service) throw invalidUrl("sqlite: the name of the service is missing; add ?service=SYSTEM");
    const parts = sqliteBackend(optionsOf(url)).open({ system: String(service) });
    return { ...parts.discovery, [Symbol.asyncDispose]: async () => parts[Symbol.asyncDispose]() };
  },
  backend(url) {
    const backend = sqliteBackend(optionsOf(url));
    return {
      name: backend.name,
      open(context) {
        if ((url.options.service ?? context.system) === context.system) return backend.open(context);
        throw invalidUrl(`sqlite: service must be the name of the system, ${context.system}, or be left out.`);
      },
    };
  },
  store: (url, { timeoutMs }) => sqliteStore({ timeoutMs, ...optionsOf(url) }),
  requireExisting: ({ path }) => requireStoreFile(path),
};

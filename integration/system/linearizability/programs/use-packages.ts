/** For `node --import`: makes the programs of this folder import the packages that their {@link NodeSetup} names. */
import { registerHooks } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { NodeSetup } from "../support/protocol.ts";

const PROGRAMS = new URL(".", import.meta.url).href;

const { packages } = JSON.parse(process.argv[2] ?? "") as NodeSetup;
if (packages !== undefined) {
  const parentURL = pathToFileURL(join(packages, "package.json")).href;
  registerHooks({
    resolve(specifier, context, next) {
      const isOurs = specifier.startsWith("@rollcall/") && context.parentURL?.startsWith(PROGRAMS);
      return next(specifier, isOurs ? { ...context, parentURL } : context);
    },
  });
}

/** For `node --import use-packages.ts?packages=FOLDER`: makes `integration/` import the packages of that folder. */
import { registerHooks } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const INTEGRATION = new URL("../../..", import.meta.url).href;

const packages = new URL(import.meta.url).searchParams.get("packages") as string;
const parentURL = pathToFileURL(join(packages, "package.json")).href;
registerHooks({
  resolve(specifier, context, next) {
    const isOurs = specifier.startsWith("@rollcall/") && context.parentURL?.startsWith(INTEGRATION);
    return next(specifier, isOurs ? { ...context, parentURL } : context);
  },
});

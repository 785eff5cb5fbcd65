/** `node scripts/install.ts [name…]`: installs what a command needs beyond `npm ci`. Without names: everything. */
import { INSTALLS, type InstallName, install } from "./lib/installs.ts";

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(INSTALLS);
try {
  const unknown = names.find((name) => !Object.hasOwn(INSTALLS, name));
  if (unknown !== undefined) throw new Error(`There is no "${unknown}". Choose: ${Object.keys(INSTALLS).join(", ")}.`);
  install(names as InstallName[]);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}

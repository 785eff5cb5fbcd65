import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { describeThrown } from "@rollcall/core/internal";

/**
 * Loads an object from a module of the user: the export of this name or the default one, or what such a function returns.
 *
 * @throws Error that names the module
 */
export async function loadExport(path: string, name: string): Promise<unknown> {
  try {
    const { [name]: named, default: byDefault } = await import(pathToFileURL(resolve(path)).href);
    // CommonJS modules have their exports in the default one.
    const found: unknown = named ?? byDefault?.[name] ?? byDefault?.default ?? byDefault;
    return typeof found === "function" ? await found() : found;
  } catch (error) {
    throw new Error(`${path}: ${describeThrown(error)}`);
  }
}

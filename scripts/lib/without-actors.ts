/**
 * Runs before each test file of a shared process. A node behaves differently once its process has loaded the actors,
 * so all modules are loaded anew after a file that has loaded them. Otherwise the modules stay, with their optimised
 * code.
 */
import { vi } from "vitest";

if (Symbol.for("@rollcall/cluster.usesActors") in globalThis) {
  vi.resetModules();
  // Copies of one module share state through the global object.
  for (const key of Object.getOwnPropertySymbols(globalThis)) {
    if (key.description?.startsWith("@rollcall/")) Reflect.deleteProperty(globalThis, key);
  }
}

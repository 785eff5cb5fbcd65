import { isDiscoveryError } from "@rollcall/core";
import { type DefinedStore, defineStore, type Store } from "@rollcall/core/store";
import { UsageError } from "../command-line/command.js";
import { loadExport } from "../command-line/user-module.js";
import { applicationUrl } from "../discover/application-url.js";
import { type Locator, parseLocator } from "../discover/locator.js";
import { requireStoreFile } from "./sqlite-file.js";

/** Timeout for each request, in milliseconds. It covers the transfer of the largest state. */
const TIMEOUT_MS = 60_000;
const MODULE = /\.[cm]?[jt]s$/i;
/** A single letter is a drive of Windows. */
const SCHEME = /^[a-z][a-z\d+.-]+:/i;
const CHOICES = "a postgres:// URL, the path of a SQLite file, or the path of a module";

/**
 * Opens the store for the argument of a command. No message contains a URL, because it can contain a password.
 *
 * @throws UsageError if the argument is wrong, and Error if the file or the module cannot be used
 */
export async function openStore(where: string, canCreate: boolean): Promise<DefinedStore> {
  // A URL with a mistyped beginning, or the `host=… password=…` of libpq.
  const isNoPath = /:\/\/|:[^\\/]*@|password\s*=/i.test(where);
  try {
    if (!SCHEME.test(where) && !isNoPath) {
      return MODULE.test(where) ? await fromModule(where) : await fromFile(where, {}, canCreate);
    }
    const locator = parseLocator(where);
    if (locator?.scheme === "postgres" || locator?.scheme === "postgresql") return await fromUrl(locator, canCreate);
    if (locator?.scheme === "sqlite" && !isNoPath) return await fromFile(locator.path, locator.options, canCreate);
  } catch (error) {
    throw isDiscoveryError(error) ? new UsageError(error.message) : error;
  }
  throw new UsageError(`the store has to be ${CHOICES}`);
}

async function fromUrl(locator: Locator, createTable: boolean): Promise<DefinedStore> {
  if (/\/./.test(locator.path)) throw new UsageError("the path of the URL has to be the name of the database alone");
  const { postgresStore } = await import("@rollcall/postgres");
  const own = ["password", "schema", "tablePrefix"];
  const { url, options } = applicationUrl(locator, { ...locator.options, service: "" }, own);
  const { service: _, ...given } = options;
  return postgresStore({ url, createTable, timeoutMs: TIMEOUT_MS, ...given });
}

async function fromFile(path: string, options: Locator["options"], canCreate: boolean): Promise<DefinedStore> {
  const { sqliteStore } = await import("@rollcall/sqlite");
  // It opens the file at its first request.
  const store = sqliteStore({ timeoutMs: TIMEOUT_MS, ...options, path });
  if (!canCreate) await requireStoreFile(path);
  return store;
}

/** Adds the checks and the timeout that a hand-written store may lack. */
async function fromModule(path: string): Promise<DefinedStore> {
  const store = Object(await loadExport(path, "store")) as Store;
  if ([store.claim, store.commit, store.due, store.keys].some((method) => typeof method !== "function")) {
    const what = "a Store (with claim, commit, due and keys), or a function that returns one";
    throw new Error(`${path}: its default export or its export "store" has to be ${what}`);
  }
  return defineStore({
    name: store.name || path,
    timeoutMs: TIMEOUT_MS,
    claim: store.claim.bind(store),
    commit: store.commit.bind(store),
    due: store.due.bind(store),
    keys: store.keys.bind(store),
    peek: store.peek?.bind(store),
    read: store.read?.bind(store),
    collections: store.collections?.bind(store),
    dispose: async () => store[Symbol.asyncDispose]?.(),
  });
}

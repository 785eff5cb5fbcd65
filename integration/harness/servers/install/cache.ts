import { existsSync } from "node:fs";
import { mkdir, mkdtemp, open, rename, rm, stat, utimes } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";

/** The variable that names another cache folder, for example one that several checkouts share. */
const CACHE_VARIABLE = "ROLLCALL_SERVER_CACHE";

/** The folder for fetched servers. It can be deleted at any time. */
export function serverCache(): string {
  const chosen = process.env[CACHE_VARIABLE];
  return chosen ? resolve(chosen) : fileURLToPath(new URL("../../../../.cache/servers", import.meta.url));
}

/** How often a process checks whether another one has finished fetching, in milliseconds. */
const LOOK_AGAIN_MS = 200;
/** A lock without an update for this time is abandoned, in milliseconds. Its owner updates it ten times as often. */
const ABANDONED_MS = 60_000;

/**
 * Creates a folder of the cache once. Concurrent processes wait for it. Only one folder is created at a time, because
 * several compilers would use too much memory.
 *
 * @param make fills the folder `root`, and may use `work` for temporary files
 * @throws the error of `make`, after everything is cleaned up
 */
export async function cached(
  name: string,
  make: (root: string, work: string) => Promise<void>,
  cache = serverCache(),
): Promise<string> {
  const folder = join(cache, name);
  if (existsSync(folder)) return folder;
  await mkdir(cache, { recursive: true });
  await locked(join(cache, ".lock"), async () => {
    if (existsSync(folder)) return;
    const work = await mkdtemp(join(cache, `.${name}-`));
    try {
      const root = join(work, "root");
      await mkdir(root);
      await make(root, work);
      // The last step, and atomic, so that an existing folder is always complete.
      await rename(root, folder).catch((error) => {
        if (!existsSync(folder)) throw error;
      });
    } finally {
      await rm(work, { recursive: true, force: true });
    }
  });
  return folder;
}

async function locked(lock: string, act: () => Promise<void>): Promise<void> {
  while (!(await taken(lock))) {
    // A killed process leaves its lock behind.
    const heldSince = await stat(lock).catch(() => undefined);
    if (heldSince !== undefined && Date.now() - heldSince.mtimeMs > ABANDONED_MS) await rm(lock, { force: true });
    else await pause(LOOK_AGAIN_MS);
  }
  const renewal = setInterval(() => void utimes(lock, new Date(), new Date()).catch(() => {}), ABANDONED_MS / 10);
  try {
    await act();
  } finally {
    clearInterval(renewal);
    await rm(lock, { force: true });
  }
}

async function taken(lock: string): Promise<boolean> {
  try {
    await (await open(lock, "wx")).close();
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}

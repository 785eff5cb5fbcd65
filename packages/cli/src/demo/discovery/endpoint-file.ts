import { appendFile, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

/** The owner writes its process id right after it creates the lock. A lock without one for this long has no owner. */
const UNSIGNED_LIMIT_MS = 1_000;
const LOCK_RETRY_MS = 5;
const REPLACE_ATTEMPTS = 200;

/** Adds a line to a file that several processes share. Readers never see part of a line. */
export async function addLine(file: string, line: string): Promise<void> {
  // POSIX appends one short write as a whole.
  await locked(file, () => appendFile(file, `${line}\n`));
}

/** Removes a line. Readers see either the old file or the new one. */
export async function removeLine(file: string, line: string): Promise<void> {
  await locked(file, async () => {
    const lines = (await readFile(file, "utf8")).split("\n");
    const draft = `${file}.${process.pid}`;
    await writeFile(draft, lines.filter((each) => each !== line).join("\n"));
    await replace(file, draft);
  });
}

/** Windows refuses to replace a file while another process reads it (nodejs/node #29481), and all nodes read this one. */
async function replace(file: string, draft: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await rename(draft, file);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EPERM" || attempt === REPLACE_ATTEMPTS) throw error;
      await sleep(LOCK_RETRY_MS);
    }
  }
}

/** Runs `change` while no other process changes the file. Otherwise a removal could drop a line that was just added. */
async function locked(file: string, change: () => Promise<void>): Promise<void> {
  const lock = `${file}.lock`;
  for (;;) {
    try {
      await writeFile(lock, String(process.pid), { flag: "wx" });
      break;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
      if (await isAbandoned(lock)) await rm(lock, { force: true });
      else await sleep(LOCK_RETRY_MS);
    }
  }
  try {
    await change();
  } finally {
    await rm(lock, { force: true });
  }
}

/** Whether the owner of a lock died while it held the lock. However slow it is, a live owner keeps it. */
async function isAbandoned(lock: string): Promise<boolean> {
  try {
    const owner = Number(await readFile(lock, "utf8"));
    if (owner === 0) return Date.now() - (await stat(lock)).mtimeMs > UNSIGNED_LIMIT_MS;
    process.kill(owner, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}

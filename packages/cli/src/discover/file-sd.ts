import { chmodSync, chownSync, existsSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { formatEndpoint, type Listing } from "@rollcall/core";

/** A file for Prometheus' `file_sd_configs`. */
export interface FileSd {
  readonly file: string;
  /** Replaces the port of each instance. */
  readonly port: number | undefined;
}

/** The file is a mount point, its directory is not writable, or its group is not one of this user's. */
const IRREPLACEABLE = ["EBUSY", "EROFS", "EACCES", "EPERM"];

/**
 * Replaces the file in one step, so that Prometheus never reads a part of it. Keeps its mode, its group, and a
 * symbolic link to it. A file that cannot be replaced is overwritten: Prometheus keeps its targets while the JSON is
 * incomplete.
 *
 * @throws Error that names the file
 */
export function writeFileSd({ file, port }: FileSd, listing: Listing): void {
  const groups = listing.map(({ host, id, metadata = {}, port: own }) => {
    const labels: Record<string, string> = id === undefined ? {} : { __meta_rollcall_id: id };
    for (const key of Object.keys(metadata).sort()) {
      let name = `__meta_rollcall_metadata_${labelName(key)}`;
      while (name in labels) name += "_";
      labels[name] = metadata[key] as string;
    }
    return { targets: [formatEndpoint({ host, port: port ?? own })], labels };
  });
  const text = `${JSON.stringify(groups, undefined, 2)}\n`;
  try {
    try {
      replace(file, text);
    } catch (error) {
      if (!IRREPLACEABLE.includes(String((error as NodeJS.ErrnoException).code)) || !existsSync(file)) throw error;
      writeFileSync(file, text);
    }
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    throw new Error(`cannot write ${file} (${code}); the file or its directory has to exist and be writable`, {
      cause,
    });
  }
}

function replace(file: string, text: string): void {
  const former = statSync(file, { throwIfNoEntry: false });
  const target = former === undefined ? file : realpathSync(file);
  // Its name does not match `*.json`.
  const temporary = `${target}.${process.pid}.tmp`;
  try {
    writeFileSync(temporary, text);
    if (former !== undefined) {
      const { gid, uid } = statSync(temporary);
      const owner = process.geteuid?.() === 0 ? former.uid : uid;
      if (owner !== uid || former.gid !== gid) chownSync(temporary, owner, former.gid);
      chmodSync(temporary, former.mode);
    }
    renameSync(temporary, target);
  } finally {
    if (existsSync(temporary)) rmSync(temporary);
  }
}

/**
 * Prometheus 2 refuses the whole file for one label name with other characters than these.
 *
 * Punctuation becomes `_`, and a letter outside ASCII becomes its code, such as `u5730`. If two names are equal then,
 * the caller adds a further `_` to the second name.
 */
function labelName(key: string): string {
  return key.replaceAll(/\P{ASCII}/gu, (letter) => `u${letter.codePointAt(0)?.toString(16)}`).replaceAll(/\W/g, "_");
}

import { chmodSync, chownSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { formatEndpoint, type Listing } from "@rollcall/core";

/** A file for Prometheus' `file_sd_configs`. */
export interface FileSd {
  readonly file: string;
  /** Replaces the port of each instance. */
  readonly port: number | undefined;
}

/**
 * Replaces the file in one step, so that Prometheus never reads a part of it. Keeps its mode, its group, and a
 * symbolic link to it.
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
  let temporary: string | undefined;
  try {
    const former = statSync(file, { throwIfNoEntry: false });
    const target = former === undefined ? file : realpathSync(file);
    // Its name does not match `*.json`.
    const name = `${target}.${process.pid}.tmp`;
    writeFileSync(name, `${JSON.stringify(groups, undefined, 2)}\n`);
    temporary = name;
    if (former !== undefined) {
      const { gid, uid } = statSync(name);
      const owner = process.geteuid?.() === 0 ? former.uid : uid;
      if (owner !== uid || former.gid !== gid) chownSync(name, owner, former.gid);
      chmodSync(name, former.mode);
    }
    renameSync(name, target);
  } catch (cause) {
    if (temporary !== undefined) rmSync(temporary, { force: true });
    const { code } = cause as NodeJS.ErrnoException;
    throw new Error(
      `cannot write ${file} (${code}); its directory has to be writable, and its group one of this user's`,
      { cause },
    );
  }
}

/** Prometheus 2 refuses the whole file for one label name with other characters than these. */
function labelName(key: string): string {
  return key.replaceAll(/\P{ASCII}/gu, (letter) => `u${letter.codePointAt(0)?.toString(16)}`).replaceAll(/\W/g, "_");
}

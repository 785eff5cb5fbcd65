import { renameSync, rmSync, writeFileSync } from "node:fs";
import { formatEndpoint, type Listing } from "@rollcall/core";

/** A file for Prometheus' `file_sd_configs`. */
export interface FileSd {
  readonly file: string;
  /** Replaces the port of each instance. */
  readonly port: number | undefined;
}

/**
 * Replaces the file in one step, so that Prometheus never reads a part of it.
 *
 * @throws Error that names the file
 */
export function writeFileSd({ file, port }: FileSd, listing: Listing): void {
  const groups = listing.map(({ host, id, metadata = {}, port: own }) => {
    // Prometheus 2 refuses the whole file for one label name with other characters.
    const labels = Object.entries(metadata).map(([name, value]) => [`metadata_${name.replaceAll(/\W/g, "_")}`, value]);
    const all = [...(id === undefined ? [] : [["id", id]]), ...labels];
    return {
      targets: [formatEndpoint({ host, port: port ?? own })],
      labels: Object.fromEntries(all.map(([name, value]) => [`__meta_rollcall_${name}`, value])),
    };
  });
  // Its name does not match `*.json`.
  const temporary = `${file}.${process.pid}.tmp`;
  let isCreated = false;
  try {
    writeFileSync(temporary, `${JSON.stringify(groups, undefined, 2)}\n`);
    isCreated = true;
    renameSync(temporary, file);
  } catch (cause) {
    if (isCreated) rmSync(temporary, { force: true });
    const { code } = cause as NodeJS.ErrnoException;
    throw new Error(`cannot write ${file} (${code}); its directory has to exist and be writable`, { cause });
  }
}

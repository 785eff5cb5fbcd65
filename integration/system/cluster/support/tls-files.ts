import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TlsSettings } from "@rollcall/cluster";
import { onTestFinished } from "vitest";
import type { Issued } from "../../../../packages/membership/test/support/certificates.ts";

/** The files of one node, replaced by renaming, as editors do. */
export class Files {
  readonly #folder = mkdtempSync(join(tmpdir(), "rollcall-node-"));

  constructor() {
    onTestFinished(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  get settings(): TlsSettings {
    const [ca, certificate, key] = ["ca.pem", "node.pem", "node.key"].map((name) => join(this.#folder, name));
    return { ca, certificate, key, reloadEveryMs: 20, renewWithinMs: 20 } as TlsSettings;
  }

  trust(...authorities: Pick<Issued, "certificate">[]): void {
    this.#put("ca.pem", authorities.map(({ certificate }) => certificate).join("\n"));
  }

  show({ certificate, key }: Issued): void {
    this.#put("node.key", key);
    this.#put("node.pem", certificate);
  }

  #put(name: string, text: string): void {
    const file = join(this.#folder, name);
    writeFileSync(`${file}~`, text);
    renameSync(`${file}~`, file);
  }
}

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { TestAuthority } from "../../packages/membership/test/support/certificates.ts";
import type { Cleanup } from "./cleanup.ts";
import { temporaryFolder } from "./cleanup.ts";

/** The paths of a certificate and its key. */
export interface CertificateFiles {
  readonly certificateFile: string;
  readonly keyFile: string;
}

/** A certificate with its key, as paths for servers and as text for clients. */
export interface Certificate extends CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

const DAY_MS = 24 * 3_600_000;

/** A test's certificate authority, with files for servers that need paths. */
export class Authority {
  readonly #authority: TestAuthority;
  readonly #folder: string;
  #issued = 0;

  private constructor(authority: TestAuthority, folder: string) {
    this.#authority = authority;
    this.#folder = folder;
  }

  /** The files are deleted by `onEnd`. */
  static async create(onEnd: Cleanup, name = "A test's own authority"): Promise<Authority> {
    const folder = temporaryFolder("authority", onEnd);
    const authority = new Authority(await TestAuthority.create(name, { untilMs: DAY_MS }), folder);
    await writeFile(authority.certificateFile, authority.certificate);
    return authority;
  }

  /** The certificate that servers and clients need in order to trust this authority. */
  get certificate(): string {
    return this.#authority.certificate;
  }

  get certificateFile(): string {
    return join(this.#folder, "ca.pem");
  }

  /**
   * Issues a certificate for servers and clients on this machine.
   *
   * @param commonName identifies a client to servers with user accounts
   * @param names host names and addresses of the server
   */
  async issue(commonName: string, names = "DNS:localhost,IP:127.0.0.1,IP:::1"): Promise<Certificate> {
    const base = join(this.#folder, `issued-${++this.#issued}`);
    const [keyFile, certificateFile] = [`${base}.key`, `${base}.pem`];
    const { certificate, key } = await this.#authority.issue({
      commonName,
      untilMs: DAY_MS,
      names: names.split(",").map((name) => ({
        type: name.startsWith("IP:") ? "ip" : "dns",
        value: name.slice(name.indexOf(":") + 1),
      })),
    });
    await Promise.all([writeFile(certificateFile, certificate), writeFile(keyFile, key)]);
    return { certificateFile, keyFile, certificate, key };
  }
}

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { PackageStore, StoredPackage } from "./package-store.ts";

export const HOST = "127.0.0.1";
/** Every response has this header, by which a second run recognises the first. */
const HEADER = "x-rollcall-registry";
/** The date that npm gives every packed file. pnpm and Yarn hold back versions that are new or have no date. */
const PUBLISHED = "1985-10-26T08:15:00.000Z";
const PROBE_TIMEOUT_MS = 2_000;

/** The read-only part of npm's registry protocol, on loopback. */
export class RegistryServer implements AsyncDisposable {
  /** Ends in a slash. */
  readonly url: string;
  readonly #server: Server;
  readonly #store: PackageStore;
  readonly #warn: (message: string) => void;

  private constructor(server: Server, store: PackageStore, warn: (message: string) => void) {
    this.url = urlOf((server.address() as AddressInfo).port);
    this.#server = server;
    this.#store = store;
    this.#warn = warn;
    server.on("request", (request, response) => {
      try {
        this.#respond(request, response);
      } catch (error) {
        this.#refuse(response, error instanceof URIError ? 400 : 500, (error as Error).message);
      }
    });
  }

  /**
   * @param warn receives the reason of each refused request, because most package managers only show its status
   * @throws Error of `listen`, such as `EADDRINUSE`
   */
  static async listen(port: number, store: PackageStore, warn: (message: string) => void): Promise<RegistryServer> {
    const server = createServer().listen(port, HOST);
    await once(server, "listening");
    return new RegistryServer(server, store, warn);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await this.#server[Symbol.asyncDispose]();
  }

  #respond({ method, url = "/" }: IncomingMessage, response: ServerResponse): void {
    response.setHeader(HEADER, "1");
    const path = decodeURIComponent(url.replace(/\?.*/s, "")).slice(1);
    const [name, file] = path.split("/-/");
    if (method !== "GET" && method !== "HEAD") this.#refuse(response, 405, `${method} /${path}: it is read-only.`);
    else if (file !== undefined) this.#sendTarball(response, file);
    else if (path === "")
      sendJson(response, 200, { packages: this.#store.packages.map(({ manifest }) => manifest.name) });
    else {
      const pkg = this.#store.packages.find(({ manifest }) => manifest.name === name);
      if (pkg === undefined) this.#refuse(response, 404, `${path} is not a package of this clone.`);
      else sendJson(response, 200, this.#packument(pkg));
    }
  }

  #sendTarball(response: ServerResponse, file: string): void {
    const path = this.#store.pathOf(file);
    if (path === undefined) {
      const advice = "Remove the @rollcall packages from the project, and add them again.";
      this.#refuse(response, 404, `A lock file names ${file}, which this clone has not built. ${advice}`);
      return;
    }
    const bytes = readFileSync(path);
    response.writeHead(200, { "content-type": "application/octet-stream", "content-length": bytes.length }).end(bytes);
  }

  #packument({ manifest, file, integrity, shasum }: StoredPackage): object {
    const { name, version } = manifest;
    const dist = { tarball: `${this.url}${name}/-/${file}`, integrity, shasum };
    return {
      name,
      "dist-tags": { latest: version },
      versions: { [version]: { ...manifest, dist } },
      time: { created: PUBLISHED, modified: PUBLISHED, [version]: PUBLISHED },
    };
  }

  #refuse(response: ServerResponse, status: number, error: string): void {
    this.#warn(error);
    sendJson(response, status, { error });
  }
}

export function urlOf(port: number): string {
  return `http://${HOST}:${port}/`;
}

/** Whether a registry of this kind responds at a URL. */
export async function isRunning(url: string): Promise<boolean> {
  try {
    const { headers } = await fetch(url, { method: "HEAD", signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) });
    return headers.has(HEADER);
  } catch {
    return false;
  }
}

function sendJson(response: ServerResponse, status: number, body: object): void {
  // The next run may have another build under the same version.
  response.writeHead(status, { "content-type": "application/json", "cache-control": "no-store" });
  response.end(JSON.stringify(body));
}

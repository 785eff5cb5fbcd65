import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { freePort } from "../harness/ports.ts";
import { answers, ServerProcess } from "../harness/servers/server-process.ts";

const PROGRAM = join(REPOSITORY, "integration/toolchains/node_modules/verdaccio/bin/verdaccio");

/** An empty npm registry on loopback. It has no uplink, so it passes nothing on to another registry. */
export class Verdaccio implements AsyncDisposable {
  readonly url: string;
  readonly #process: ServerProcess;

  private constructor(url: string, process: ServerProcess) {
    this.url = url;
    this.#process = process;
  }

  /** @param restricted a package that only the user `admin` may publish. All users may publish the other ones */
  static async start(restricted: string): Promise<Verdaccio> {
    const url = `http://127.0.0.1:${await freePort()}`;
    const server = await ServerProcess.start("verdaccio", (folder) => {
      const config = join(folder, "config.yaml");
      const settings = {
        storage: "storage",
        auth: { htpasswd: { file: "htpasswd" } },
        web: { enable: false },
        packages: {
          [restricted]: { access: "$all", publish: "admin" },
          "**": { access: "$all", publish: "$authenticated" },
        },
        log: { type: "stdout", level: "warn" },
      };
      writeFileSync(config, stringify(settings));
      return {
        command: [process.execPath, PROGRAM, "--config", config, "--listen", url],
        ready: (_child, signal) => answers(async () => (await fetch(`${url}/-/ping`, { signal })).text(), signal),
      };
    });
    return new Verdaccio(url, server);
  }

  /** Creates a user. @returns the line of an `.npmrc` with the user's token */
  async addUser(name: string): Promise<string> {
    const response = await fetch(`${this.url}/-/user/org.couchdb.user:${name}`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ name, password: `secret-of-${name}` }),
    });
    if (!response.ok) throw new Error(`Verdaccio refuses the user ${name}: ${await response.text()}`);
    const { token } = (await response.json()) as { token: string };
    return `${this.url.replace("http:", "")}/:_authToken=${token}`;
  }

  /** @returns undefined if the registry does not have the package */
  async packument(name: string): Promise<Packument | undefined> {
    const response = await fetch(`${this.url}/${name}`);
    const body = (await response.json()) as Packument;
    return response.status === 404 ? undefined : body;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process[Symbol.asyncDispose]();
  }
}

/** What a registry says about a package. */
export interface Packument {
  readonly readme: string;
  /** When each version was published, in the format of ISO 8601. */
  readonly time: Readonly<Record<string, string>>;
  readonly versions: Readonly<Record<string, { readonly repository?: object }>>;
}

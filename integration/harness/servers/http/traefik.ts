import { freePort } from "../../ports.ts";
import { type FindProgramOptions, findProgram, type Program } from "../find-program.ts";
import { answers, ServerProcess } from "../server-process.ts";

/** @throws Error if Traefik is not available, with the reason */
export function findTraefik(options?: FindProgramOptions): Promise<Program> {
  return findProgram({ program: "traefik", versionArguments: ["version"], conda: "traefik=3.7.1" }, options);
}

/** Starts a proxy on loopback that routes by the name of a service in Consul, which is the header `Host`. */
export async function startTraefik({ path }: Program, consulUrl: string) {
  const port = await freePort();
  const flags = [
    // Otherwise Traefik asks its makers for a newer version.
    "global.checkNewVersion=false",
    "global.sendAnonymousUsage=false",
    `entryPoints.web.address=127.0.0.1:${port}`,
    `providers.consulCatalog.endpoint.address=${new URL(consulUrl).host}`,
    "providers.consulCatalog.watch=true",
  ];
  const url = `http://127.0.0.1:${port}`;
  const proxy = await ServerProcess.start("traefik", () => ({
    command: [path, ...flags.map((flag) => `--${flag}`)],
    ready: (_child, signal) => answers(() => fetch(url, { signal }).then((response) => response.text()), signal),
  }));
  return { url, [Symbol.asyncDispose]: () => proxy[Symbol.asyncDispose]() };
}

import { createHash } from "node:crypto";
import { copyFile, cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Found } from "../../../../scripts/lib/server-report.ts";
import { freePort } from "../../ports.ts";
import { cached } from "../install/cache.ts";
import { run, which } from "../run.ts";
import { ServerProcess } from "../server-process.ts";

const PROJECT = join(import.meta.dirname, "../../../adapters/consul/spring");
const SOURCES = ["pom.xml", "src/main/java/billing/Billing.java"];
const NEEDS = "the program for Spring is built from source, which takes Maven 3.10 and Java 25, or newer ones";

export interface Spring extends Found {
  readonly java: string;
  readonly jar: string;
}

/**
 * Builds a service with Spring Cloud Consul into the cache, once for each state of its sources.
 *
 * @throws Error if it cannot be built, with the reason
 */
export async function findSpring(): Promise<Spring> {
  const { maven, java } = await toolchain();
  const hash = createHash("sha256");
  for (const file of SOURCES) hash.update(await readFile(join(PROJECT, file)));
  const build = async (root: string, work: string) => {
    for (const file of SOURCES) await cp(join(PROJECT, file), join(work, file));
    await run([maven, "--batch-mode", "--quiet", "package"], { cwd: work }).catch((error) => {
      // Maven writes its errors to the standard output.
      const said = /^\[(?:ERROR|FATAL)\] (.+)/m.exec(Object(error.cause).stdout ?? "")?.[1];
      throw new Error(`Maven has failed: ${said ?? error.message}`, { cause: error });
    });
    await copyFile(join(work, "target/billing.jar"), join(root, "billing.jar"));
  };
  const jar = join(await cached(`spring-${hash.digest("hex").slice(0, 8)}`, build), "billing.jar");
  return { java, jar, description: `${jar}, on ${java}` };
}

/** Maven, and the Java that it compiles with. */
async function toolchain(): Promise<Record<"java" | "maven", string>> {
  const maven = which("mvn");
  if (maven === undefined) throw new Error(`${NEEDS}; there is no mvn on the path`);
  const said = await run([maven, "--batch-mode", "--version"]);
  const [, version = "0"] = /Apache Maven ([\d.]+)/.exec(said) ?? [];
  const [, release = "0", home = ""] = /Java version: (\d+).*runtime: (.+)/.exec(said) ?? [];
  if (version.localeCompare("3.10", "en", { numeric: true }) < 0 || Number(release) < 25) {
    throw new Error(`${NEEDS}; ${maven} is Maven ${version} on Java ${release}`);
  }
  return { maven, java: join(home, "bin/java") };
}

/**
 * Starts the service on loopback. It registers as `billing` with the agent on that port.
 *
 * @param properties such as `server.servlet.context-path=/billing`
 * @param javaOptions such as system properties
 */
export async function startSpring(
  { java, jar }: Spring,
  consulPort: number,
  properties: readonly string[],
  javaOptions: readonly string[] = [],
) {
  const port = await freePort();
  const all = [
    "spring.application.name=billing",
    "server.address=127.0.0.1",
    `server.port=${port}`,
    "spring.cloud.consul.host=127.0.0.1",
    `spring.cloud.consul.port=${consulPort}`,
    "spring.cloud.consul.discovery.ip-address=127.0.0.1",
    "spring.cloud.consul.discovery.health-check-interval=1s",
    // Otherwise Spring asks DNS for the name of the machine's first address.
    "spring.cloud.inetutils.ignored-interfaces=.*",
    ...properties,
  ];
  const options = ["-Xmx256m", "-XX:TieredStopAtLevel=1", ...javaOptions];
  const server = await ServerProcess.start("spring", () => ({
    command: [java, ...options, "-jar", jar, ...all.map((property) => `--${property}`)],
    ready: (child) => child.find((line) => line.includes("Started Billing"), 0, 90_000),
  }));
  return { port, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

import { resolve } from "node:path";
import {
  type DefinedDiscovery,
  DiscoveryError,
  defineDiscovery,
  formatEndpoint,
  type InstanceLike,
  type SessionRequest,
  systemClock,
} from "@rollcall/core";
import { InstanceCache, spellingCheck, withTrafficFields } from "@rollcall/core/adapter";
import { FilePattern } from "./file-pattern.js";
import { looksCutOff, parseFile } from "./list-file.js";
import { parseWords, readable, someReadable } from "./node-list.js";
import {
  checkListOptions,
  checkSourceOptions,
  STATIC_DEFAULTS,
  type StaticEnvOptions,
  type StaticFileOptions,
  type StaticListOptions,
} from "./options.js";
import { lookupTimeoutMs, readSettled } from "./settled-file.js";
import { timesToRead, watchFile } from "./watched-file.js";

/** How many instances of a list the name of the discovery shows, and how many the description of its query shows. */
const NAMED = 2;
const DESCRIBED = 10;

/**
 * Lists the instances in an array, a file or an environment variable. It cannot announce.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option; `INVALID_ENDPOINT` for an invalid entry of the array
 */
export function staticDiscovery(instances: readonly InstanceLike[], options?: StaticListOptions): DefinedDiscovery;
export function staticDiscovery(options: StaticFileOptions | StaticEnvOptions): DefinedDiscovery;
export function staticDiscovery(
  what: readonly InstanceLike[] | StaticFileOptions | StaticEnvOptions,
  options: StaticListOptions = {},
): DefinedDiscovery {
  if (Array.isArray(what)) return fromList(what, options);
  if (typeof what !== "object" || what === null) {
    throw new DiscoveryError("INVALID_OPTION", "staticDiscovery: pass a list of instances, { file } or { env }.");
  }
  checkSourceOptions(what as StaticFileOptions & StaticEnvOptions);
  return "env" in what && what.env !== undefined ? fromEnv(what) : fromFile(what as StaticFileOptions);
}

function fromList(written: readonly InstanceLike[], options: StaticListOptions): DefinedDiscovery {
  checkListOptions(options);
  const entries = written.map((entry, index) => ({ entry: withTrafficFields(entry), where: `instances[${index}]` }));
  const instances = readable(entries, { ...options, name: "staticDiscovery" }, ({ message, cause }) => {
    throw new DiscoveryError("INVALID_ENDPOINT", message, { cause });
  });
  const name = `static(${summary(instances, NAMED)})`;
  const read = (report: SessionRequest["report"]) => {
    written.forEach(spellingCheck(name, report));
    return instances;
  };
  return defineDiscovery({
    checkMs: Infinity,
    name,
    describeQuery: () => describeQuery(`a fixed list (${summary(instances, DESCRIBED) || "empty"})`, options),
    lookup: async ({ report }) => read(report),
    subscribe: ({ signal, report }) => once(read(report), signal),
  });
}

function fromEnv({ env, ...options }: StaticEnvOptions): DefinedDiscovery {
  const name = `static($${env})`;
  const read = (report: SessionRequest["report"]) => {
    const text = process.env[env];
    if (text === undefined) {
      const message = `${name}: the environment variable is not set; set it to "host:port, …", or to "" for no nodes.`;
      throw new DiscoveryError("MISCONFIGURED", message, { adapter: name });
    }
    try {
      const entries = parseWords(text, options.defaultPort, spellingCheck(name, report));
      return someReadable(entries, { ...options, name }, report);
    } catch (cause) {
      const message = `${name}: the environment variable is not usable: ${(cause as Error).message}`;
      throw new DiscoveryError("MISCONFIGURED", message, { adapter: name, cause });
    }
  };
  return defineDiscovery({
    checkMs: Infinity,
    name,
    describeQuery: () => describeQuery(`the environment variable ${env}`, options),
    lookup: async ({ report }) => read(report),
    subscribe: ({ signal, report }) => once(read(report), signal),
  });
}

function fromFile(given: StaticFileOptions): DefinedDiscovery {
  const name = `static(${given.file})`;
  const options = { ...STATIC_DEFAULTS, ...given, name, file: resolve(given.file), clock: systemClock };
  const timeoutMs = lookupTimeoutMs(options.settleMs);
  if (given.file.includes("*")) {
    const pattern = new FilePattern(options);
    return defineDiscovery({
      checkMs: Infinity,
      name,
      timeoutMs,
      removesOnPurpose: true,
      describeQuery: () => describeQuery(`the files ${options.file}`, options),
      lookup: async (request) => (await pattern.reader(request)()) ?? [],
      async *subscribe(request) {
        const read = pattern.reader(request);
        for await (const _ of timesToRead({ ...options, ...request })) {
          const instances = await read();
          if (instances !== undefined) yield instances;
        }
      },
    });
  }
  const source = { ...options, looksCutOff: (text: string) => looksCutOff(text, options) };
  return defineDiscovery({
    checkMs: Infinity,
    name,
    timeoutMs,
    removesOnPurpose: true,
    describeQuery: () => describeQuery(`the file ${options.file}`, options),
    async lookup({ signal, report }) {
      const text = await readSettled({ ...source, signal });
      return text === undefined ? [] : parseFile(text, options, report);
    },
    async *subscribe({ signal, report }) {
      const cached = { ...options, cache: new InstanceCache() };
      for await (const text of watchFile({ ...source, signal, report })) yield parseFile(text, cached, report);
    },
  });
}

/** Yields the only listing, and ends when the signal aborts. */
async function* once(instances: InstanceLike[], signal: AbortSignal): AsyncGenerator<InstanceLike[]> {
  yield instances;
  if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
}

function describeQuery(source: string, { defaultPort }: StaticListOptions): string {
  return `${source} for the nodes${defaultPort === undefined ? "" : `, with the default port ${defaultPort}`}`;
}

/** The first instances and the number of others. */
function summary(instances: readonly InstanceLike[], count: number): string {
  const shown = instances.slice(0, count).map((entry) => (typeof entry === "string" ? entry : formatEndpoint(entry)));
  const others = instances.length - shown.length;
  return [...shown, ...(others > 0 ? [`${others} more`] : [])].join(", ");
}

import { isDiscoveryError } from "@rollcall/core";
import { indent, isPort, parseEndpoint } from "@rollcall/core/internal";
import { adapterPackages, findAdapter, schemesOf } from "../command-line/adapter-packages.js";
import { type Command, type OptionSpecs, UsageError } from "../command-line/command.js";
import type { FileSd } from "./file-sd.js";

export const DISCOVER_OPTIONS = {
  watch: { type: "boolean", short: "w", help: "Follow the listing until Ctrl-C: what is added and removed." },
  announce: { type: "string", short: "a", value: "HOST:PORT", help: "Register this address until Ctrl-C." },
  "file-sd": {
    type: "string",
    value: "FILE",
    help: "Write each listing to this file, for Prometheus' file_sd_configs.",
  },
  port: { type: "string", value: "PORT", help: "With --file-sd: write this port instead of the listed ones." },
  json: { type: "boolean", help: "Print one JSON object per line." },
} satisfies OptionSpecs;

/** The examples of all adapters. An adapter that cannot be loaded shows its error. */
async function examples(): Promise<string> {
  const packages = adapterPackages();
  const lines = await Promise.all(
    schemesOf(packages).map((scheme) =>
      findAdapter(scheme, packages).then(
        (adapter) => adapter?.examples ?? [],
        (error: Error) => `${scheme}: (${error.message})`,
      ),
    ),
  );
  return `Examples of <where>:\n${indent([...new Set(lines.flat()), "./my-discovery.js"].join("\n"), "  ")}\n`;
}

/** `rollcall discover`: shows whether the registry or the cluster is at fault. */
export const discoverCommand: Command = {
  description: `Prints the current listing of a discovery, as a cluster or a balancer gets it. <where> is a mechanism with the name of
the service, or a module of yours. Plugins among the dependencies of the project add their mechanisms.

Options of the adapter follow as ?name=value&name=value, with @FILE for the content of a file:

  rollcall discover 'consul://10.0.0.7:8501/orders?datacenter=dc2&token=@token.txt&tls.ca=@ca.pem'

After an HTTP URL, they follow a #:

  rollcall discover 'https://registry.example/targets?service=orders#headers.x-token=@token.txt&defaultPort=7337'

The URL of an application works with the service added to it:

  rollcall discover 'postgres://app@10.0.0.7/shop?sslmode=require&service=orders'

Exits with code 0 if the listing can be read, even if it is empty, and after Ctrl-C with --watch or --announce. Exits
with code 1 if it cannot be read or the address cannot be registered, and with code 2 for invalid arguments.`,
  moreHelp: examples,
  argument: "where",
  options: DISCOVER_OPTIONS,
  async run(values, terminal) {
    const { where, announce, watch, json } = values;
    const self = announce === undefined ? undefined : readEndpoint(String(announce));
    const fileSd = readFileSd(values["file-sd"], values.port);
    if (fileSd && self && !watch) throw new UsageError("--file-sd with --announce needs --watch");
    // Loaded on demand: other commands need no signal handlers and no adapters.
    const { runDiscover } = await import("./run-discover.js");
    const options = { where: String(where), self, watch: watch === true, json: json === true, fileSd };
    return runDiscover(options, terminal);
  },
};

function readFileSd(file: unknown, port: unknown): FileSd | undefined {
  if (file === undefined && port !== undefined) throw new UsageError("--port needs --file-sd");
  if (file === undefined) return undefined;
  if (!/\.(json|ya?ml)$/i.test(String(file)))
    throw new UsageError("--file-sd: Prometheus needs a name that ends in .json");
  if (port !== undefined && !isPort(Number(port))) throw new UsageError("--port has to be a number from 1 to 65535");
  return { file: String(file), port: port === undefined ? undefined : Number(port) };
}

function readEndpoint(text: string) {
  try {
    return parseEndpoint(text);
  } catch (error) {
    if (isDiscoveryError(error)) throw new UsageError(`--announce: ${error.message}`);
    throw error;
  }
}

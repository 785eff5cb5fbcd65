import { quoted } from "../command-line/arguments.js";
import { type OptionSpecs, type OptionValues, UsageError } from "../command-line/command.js";
import type { DemoOptions, DiscoveryName, RoomsOptions } from "./demo-options.js";
import { isAddress } from "./registry/address-form.js";
import { isRegistryName, REGISTRY_NAMES, registryKind } from "./registry/registries.js";
import { MAX_NODES } from "./scenario/demo-processes.js";
import { LATECOMERS } from "./scenario/scenario.js";

const DISCOVERY_NAMES: readonly DiscoveryName[] = ["mdns", "file", ...REGISTRY_NAMES];

const DEFAULT_NODES = 3;
const DEFAULT_STEP_SECONDS = 10;
const DEFAULT_PAUSE_SECONDS = 15;

export const DEMO_OPTIONS = {
  nodes: {
    type: "string",
    short: "n",
    value: "N",
    help: `The number of nodes to start with. Default ${DEFAULT_NODES}.`,
  },
  discovery: {
    type: "string",
    short: "d",
    value: DISCOVERY_NAMES.join("|"),
    help: "How nodes find each other. Default mdns, or file without multicast.",
  },
  url: { type: "string", short: "u", value: "URL", help: "Use a running registry instead of starting one." },
  keep: { type: "boolean", short: "k", help: "Keep the cluster running until Ctrl-C." },
  json: { type: "boolean", help: "Print one JSON object per line." },
  "step-timeout": {
    type: "string",
    value: "SECONDS",
    help: `The time limit of each step. Default ${DEFAULT_STEP_SECONDS}.`,
  },
  pause: {
    type: "string",
    value: "SECONDS",
    help: `With rooms, the time between a restart and a kill. Default ${DEFAULT_PAUSE_SECONDS}.`,
  },
} satisfies OptionSpecs;

/** @throws UsageError that names the option */
export function readDemoOptions(values: OptionValues): DemoOptions {
  const { discovery, url, nodes, keep, json } = values;
  if (values.pause !== undefined) throw new UsageError("--pause works only with rollcall demo rooms");
  if (discovery !== undefined && !isDiscoveryName(discovery)) {
    throw new UsageError(`--discovery must be one of ${DISCOVERY_NAMES.join(", ")}, not ${quoted(String(discovery))}`);
  }
  const address = url === undefined ? undefined : readAddress(String(url), discovery);
  // The demo kills a node that is not the leader, so it needs two.
  const range = { least: 2, most: MAX_NODES - LATECOMERS };
  const number = nodes === undefined ? DEFAULT_NODES : Number(nodes);
  if (!Number.isInteger(number) || number < range.least || number > range.most) {
    throw new UsageError(`--nodes must be a whole number from ${range.least} to ${range.most}, not "${nodes}"`);
  }
  const flags = { keep: keep === true, json: json === true };
  return { nodes: number, discovery, url: address, ...flags, stepTimeoutMs: readStepTimeout(values) };
}

/** @throws UsageError that names the option */
export function readRoomsOptions(values: OptionValues): RoomsOptions {
  for (const name of ["nodes", "discovery", "url", "keep"]) {
    if (values[name] !== undefined) throw new UsageError(`--${name} does not work with rooms`);
  }
  const pauseMs = readSeconds("pause", values.pause, DEFAULT_PAUSE_SECONDS);
  return { json: values.json === true, pauseMs, stepTimeoutMs: readStepTimeout(values) };
}

function readStepTimeout(values: OptionValues): number {
  return readSeconds("step-timeout", values["step-timeout"], DEFAULT_STEP_SECONDS);
}

/** @returns milliseconds */
function readSeconds(name: string, value: OptionValues[string], byDefault: number): number {
  const seconds = value === undefined ? byDefault : Number(value);
  if (seconds > 0 && seconds <= 3600) return seconds * 1000;
  throw new UsageError(`--${name} must be a number of seconds above 0 and up to 3600, not "${value}"`);
}

/** @throws UsageError if the demo cannot use a running registry of this kind, or the URL does not fit it */
function readAddress(url: string, discovery: DiscoveryName | undefined): string {
  if (discovery === undefined || !isRegistryName(discovery)) {
    const names = REGISTRY_NAMES.filter((name) => !("startedOnly" in registryKind(name).address));
    throw new UsageError(`--url works only with --discovery ${names.join(", ")}`);
  }
  const { address } = registryKind(discovery);
  if ("startedOnly" in address) {
    throw new UsageError(`--url does not work with --discovery ${discovery}: ${address.startedOnly}`);
  }
  if (!isAddress(url, address)) {
    throw new UsageError(
      `--url for --discovery ${discovery} must be a URL such as ${address.example}, not ${quoted(url)}`,
    );
  }
  return url;
}

function isDiscoveryName(value: unknown): value is DiscoveryName {
  return (DISCOVERY_NAMES as readonly unknown[]).includes(value);
}

import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import type { AddressHints } from "@rollcall/core";
import { describeThrown } from "@rollcall/core/adapter";
import { failure } from "./failures.js";
import { limited } from "./response-limit.js";

// An import of this module would also load the WebSocket client of Node.js, which slows the start.
const { get } = process.getBuiltinModule("node:http");

interface PortMapping {
  readonly ContainerPort?: number;
  readonly HostPort?: number;
  readonly Protocol?: string;
}

/** From the task metadata endpoint, version 4. */
export interface ContainerMetadata {
  readonly Networks?: readonly {
    readonly NetworkMode?: string;
    readonly IPv4Addresses?: readonly string[];
    readonly IPv6Addresses?: readonly string[];
  }[];
  readonly Ports?: readonly PortMapping[];
}

export interface TaskMetadata {
  readonly Cluster: string;
  readonly TaskARN: string;
  readonly Family: string;
}

interface MetadataFile {
  readonly HostPrivateIPv4Address?: string;
  readonly PortMappings?: readonly PortMapping[];
}

/** Asks only the endpoint that ECS names in the environment. Returns undefined outside a task. */
async function read<Metadata>(name: string, path: string, signal: AbortSignal): Promise<Metadata | undefined> {
  const url = process.env.ECS_CONTAINER_METADATA_URI_V4;
  if (!url) return undefined;
  try {
    // An agent of its own uses no proxy.
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(url + path, { agent: false, signal }, resolve).on("error", reject);
    });
    if (response.statusCode === 200) return (await json(limited(response))) as Metadata;
    response.destroy();
    throw new Error(`status ${response.statusCode}`);
  } catch (error) {
    throw failure(name, "UNAVAILABLE", `cannot read the task metadata at ${url}${path}: ${describeThrown(error)}`);
  }
}

export const ownTask = (name: string, signal: AbortSignal) => read<TaskMetadata>(name, "/task", signal);

export function mappedPort(mappings: readonly PortMapping[] | undefined, port: number): number | undefined {
  return mappings?.find(({ ContainerPort, Protocol }) => ContainerPort === port && Protocol !== "udp")?.HostPort;
}

/**
 * The address of this task, or no hints outside a task.
 *
 * @param onInstance for the network modes bridge and host, in which the endpoint does not know the instance's address
 */
export async function taskAddress(
  name: string,
  signal: AbortSignal,
  onInstance: (container: ContainerMetadata, isHostMode: boolean) => Promise<AddressHints>,
): Promise<AddressHints> {
  const container = await read<ContainerMetadata>(name, "", signal);
  if (container === undefined) return {};
  const { NetworkMode, IPv4Addresses, IPv6Addresses } = container.Networks?.[0] ?? {};
  if (NetworkMode !== "awsvpc") return onInstance(container, NetworkMode === "host");
  return { host: IPv4Addresses?.[0] || IPv6Addresses?.[0] };
}

/** The address of a task in bridge mode, from the container metadata file. The agent completes it after the start. */
export async function addressInFile(name: string, port: number): Promise<AddressHints> {
  const file = process.env.ECS_CONTAINER_METADATA_FILE;
  if (!file) {
    const what = "a task in bridge mode needs ECS_ENABLE_CONTAINER_METADATA=true for the ECS agent, or ecsDiscovery.";
    throw failure(name, "MISCONFIGURED", what);
  }
  const { HostPrivateIPv4Address: host, PortMappings } = JSON.parse(await readFile(file, "utf8")) as MetadataFile;
  const mapped = mappedPort(PortMappings, port);
  if (host && mapped) return { host, port: mapped };
  throw failure(name, "UNAVAILABLE", `${file} has no mapping for port ${port}. Add it to portMappings.`);
}

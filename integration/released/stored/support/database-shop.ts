/** Runs the shop on a real database. */
import { systemClock } from "@rollcall/core";
import type { Backend } from "@rollcall/core/backend";
import { type Node, SYSTEM, startNode } from "./node.ts";
import type { Load } from "./packages.ts";
import type { RegistryRecords } from "./registry-records.ts";
import { readShop } from "./shop.ts";

/** The file `expected.json` beside the dump of a server. */
export interface Expected {
  readonly registry?: RegistryRecords;
  /** What the commit has read back from its dump, by the part of the shop. */
  readonly shop?: Readonly<Record<string, unknown>>;
  readonly cluster?: ClusterRecords;
}

/** The fields of the cluster record and of the access record that the next cluster continues. */
interface ClusterRecords {
  readonly disputes: number;
  readonly ids: readonly string[];
  readonly secrets: readonly string[];
}

function backendOf(load: Load, adapter: string, options: object): Backend {
  const factory = load<Record<string, unknown>>(`@rollcall/${adapter}`)[`${adapter}Backend`];
  return (factory as (options: object) => Backend)(options);
}

/** Runs a node while `act` runs. */
export async function withNode<Result>(
  load: Load,
  adapter: string,
  options: object,
  act: (node: Node) => Promise<Result>,
): Promise<Result> {
  const node = await startNode(load, systemClock, (settings) => {
    settings.node.host = "127.0.0.1";
    settings.node.port = 0;
    settings.backend = backendOf(load, adapter, options);
  });
  await using _ = node.system;
  return await act(node);
}

export const readShopIn = (load: Load, adapter: string, options: object, parts: readonly string[]) =>
  withNode(load, adapter, options, async (node) => ({
    found: await readShop(node, parts),
    complaints: node.complaints,
  }));

export async function readClusterRecords(load: Load, adapter: string, options: object): Promise<ClusterRecords> {
  await using backend = backendOf(load, adapter, options).open({ system: SYSTEM });
  const read = async (key: string) => JSON.parse((await backend.lease?.values?.read(`${SYSTEM}/${key}`))?.value ?? "");
  const [{ disputes }, { ids, secrets }] = [await read("$cluster"), await read("$access")];
  return { disputes, ids, secrets };
}

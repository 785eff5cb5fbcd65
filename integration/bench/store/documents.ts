/** The candidates with entities: one node, whose callers name the key with `get(key)` for each call. */
import { createRequire } from "node:module";
import { join } from "node:path";
import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Entities from "@rollcall/entities";
import type * as Postgres from "@rollcall/postgres";
import pg from "pg";
import { SECRET } from "../lib/secret.ts";
import { type Call, type Document, documentOf, fill } from "./workload.ts";

/** `ROLLCALL_PACKAGES` is the folder of a release to measure instead of today's packages. */
const require = createRequire(
  process.env.ROLLCALL_PACKAGES ? join(process.env.ROLLCALL_PACKAGES, "package.json") : import.meta.url,
);
const { ClusterSystem } = require("@rollcall/cluster") as typeof Cluster;
const { DistributedActor } = require("@rollcall/cluster/actors") as typeof Actors;
const { entities } = require("@rollcall/entities") as typeof Entities;
const { postgresStore } = require("@rollcall/postgres") as typeof Postgres;

class Stored extends DistributedActor.with("write", "read") {
  write(document: Document): void {
    this.context.storage.set("document", document);
  }

  read(): Document | undefined {
    return this.context.storage.get<Document>("document");
  }
}

class InField extends DistributedActor.with("write", "read") {
  #document: Document | undefined;

  write(document: Document): void {
    this.#document = document;
  }

  read(): Document | undefined {
    return this.#document;
  }
}

export function startNode(): Promise<Cluster.ClusterSystem> {
  return ClusterSystem.start("bench", (settings) => {
    settings.node.port = 0;
    settings.secret = SECRET;
    settings.leadership.minimumMembers = 1;
  });
}

export async function writesOfEntities(url: string, via: "url" | "pool" = "url"): Promise<Call> {
  const server = via === "url" ? { url } : { pool: new pg.Pool({ connectionString: url }) };
  const options = { ...server, tablePrefix: `writes_${process.pid}` };
  const system = await startNode();
  const documents = entities(system).host("document", { actor: Stored, store: postgresStore(options) });
  await system.cluster.joined();
  const write: Call = (key, revision) => documents.get(key).write(documentOf(revision));
  await fill(write);
  return write;
}

export async function readsOfEntities(url: string, kind: "plain" | "field" | "storage"): Promise<Call> {
  const system = await startNode();
  const store = kind === "plain" ? undefined : postgresStore({ url, tablePrefix: `reads_${process.pid}` });
  const documents =
    kind === "storage"
      ? entities(system).host("document", { actor: Stored, store })
      : entities(system).host("document", { actor: InField, store });
  await system.cluster.joined();
  await fill((key, revision) => documents.get(key).write(documentOf(revision)));
  return (key) => documents.get(key).read();
}

/** The candidates with entities: one node, whose callers name the key with `get(key)` for each call. */
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import pg from "pg";
import { type Call, type Document, documentOf, fill } from "./workload.ts";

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

export function startNode(): Promise<ClusterSystem> {
  return ClusterSystem.start("bench", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
  });
}

export async function writesOfEntities(url: string, via: "url" | "pool" = "url"): Promise<Call> {
  const options = via === "url" ? { url } : { pool: new pg.Pool({ connectionString: url }), tablePrefix: via };
  const system = await startNode();
  const documents = entities(system).host("document", { actor: Stored, store: postgresStore(options) });
  await system.cluster.joined();
  const write: Call = (key, revision) => documents.get(key).write(documentOf(revision));
  await fill(write);
  return write;
}

export async function readsOfEntities(url: string, kind: "plain" | "field" | "storage"): Promise<Call> {
  const system = await startNode();
  const store = kind === "plain" ? undefined : postgresStore({ url, tablePrefix: kind });
  const documents =
    kind === "storage"
      ? entities(system).host("document", { actor: Stored, store })
      : entities(system).host("document", { actor: InField, store });
  await system.cluster.joined();
  await fill((key, revision) => documents.get(key).write(documentOf(revision)));
  return (key) => documents.get(key).read();
}

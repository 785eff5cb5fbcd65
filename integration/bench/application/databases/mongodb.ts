import { mongodbStore } from "@rollcall/mongodb";
import { findMongodb, MongodbServer } from "../../../harness/servers/mongodb.ts";
import { SYSTEM } from "../shop.ts";
import { type Database, LOCKS } from "./database.ts";

export async function startMongodb(): Promise<Database> {
  const server = await MongodbServer.start(await findMongodb());
  const url = `mongodb://${server.address}/${SYSTEM}`;
  const status = async (): Promise<{ current: number; rejected: number }> =>
    (await server.admin({ serverStatus: 1, metrics: 0, wiredTiger: 0 })).connections;
  const own = (await status()).current;
  const states = server.client.db(SYSTEM).collection<{ _id: { collection: string } }>("rollcall_states");
  return {
    kind: "mongodb",
    url,
    pid: server.process.pid,
    openStore: () => mongodbStore({ url }),
    connections: async () => (await status()).current - own,
    refusedLogins: async () => (await status()).rejected,
    lockRows: () => states.countDocuments({ _id: { $gt: { collection: LOCKS }, $lt: { collection: `${LOCKS} ` } } }),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

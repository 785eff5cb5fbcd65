import type { StoreBackend } from "@rollcall/conformance";
import type { Store } from "@rollcall/core/store";
import { mongodbStore } from "@rollcall/mongodb";
import { type Db, MongoClient } from "mongodb";

/** Settings of an application that the store must not inherit. */
export const WEAK = "w=1&journal=false&readPreference=secondaryPreferred&readConcernLevel=available&retryWrites=true";

/** A store on a client whose parsers differ from the defaults. Disposing it closes the client. */
export function storeWithClient(url: string, collectionPrefix: string): Store & AsyncDisposable {
  const client = new MongoClient(url, { promoteValues: false, raw: true, ignoreUndefined: false });
  // Long enough for a busy machine with three servers.
  const store = mongodbStore({ client, collectionPrefix, timeoutMs: 15_000 });
  return {
    ...store,
    ...(store.snapshot && { snapshot: store.snapshot }),
    async [Symbol.asyncDispose]() {
      await store[Symbol.asyncDispose]();
      await client.close();
    },
  };
}

/** What an operator does to the collection. There is no `log`, because the server logs each slow command whole. */
export function operations(database: () => Promise<Db>, prefix: string): Omit<StoreBackend, "create"> {
  const name = `${prefix}_states`;
  return {
    async refuse(state) {
      await (await database()).command({ collMod: name, validator: { state: { $ne: state } } });
    },
    vanish: async () => void (await (await database()).dropCollection(name)),
    async backUp() {
      const states = (await database()).collection(name);
      const documents = await states.find().toArray();
      return async () => {
        await states.deleteMany();
        await states.insertMany(documents);
      };
    },
  };
}

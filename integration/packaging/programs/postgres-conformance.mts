/** The suite for stores, on the `pg` that is installed beside this file. */
import { after, describe, it } from "node:test";
import { faultProxy, storeConformance } from "@rollcall/conformance";
import { postgresStore } from "@rollcall/postgres";
import pg from "pg";

const server = new URL(process.env.DATABASE_URL ?? "");
/** Long enough for a busy machine. */
const timeoutMs = 4_000;
let tables = 0;

for (const name of ["url", "pool"]) {
  storeConformance(
    { after, describe, it },
    {
      name,
      without: { restart: "the driver has no part in it" },
      open() {
        const tablePrefix = `c${++tables}`;
        return {
          async create() {
            const door = await faultProxy({ port: Number(server.port) });
            const url = Object.assign(new URL(server), { port: door.port }).href;
            if (name === "url") return { door, store: postgresStore({ url, tablePrefix, timeoutMs }) };
            const pool = new pg.Pool({ connectionString: url }).on("error", () => {});
            const store = postgresStore({ pool, tablePrefix, timeoutMs });
            const dispose = async () => {
              await store[Symbol.asyncDispose]();
              if (!pool.ending) await pool.end();
            };
            return {
              door,
              store: { ...store, ...(store.snapshot && { snapshot: store.snapshot }), [Symbol.asyncDispose]: dispose },
            };
          },
        };
      },
    },
  );
}

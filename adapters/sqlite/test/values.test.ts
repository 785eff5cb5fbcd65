import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished } from "vitest";
import { sqliteBackend } from "../src/index.js";

it("the read of a value overtakes requests of the store that wait for the write lock", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-sqlite-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "shop.db");
  await using backend = sqliteBackend({ path, timeoutMs: 60_000 }).open({ system: "orders" });
  const { discovery, lease, store } = backend;
  await discovery.lookup();
  const version = await lease?.values?.replace("key", "kept", { version: undefined });
  const other = new DatabaseSync(path);
  other.exec("BEGIN IMMEDIATE");
  const claims = Promise.all(["a", "b"].map((key) => store?.claim([{ collection: "shop/cart", key }])));
  expect(await lease?.values?.read("key").finally(() => other.close())).toEqual({ value: "kept", version });
  expect(await claims).toMatchObject([[{ state: null }], [{ state: null }]]);
});

import type { DueQuery, Store } from "@rollcall/core/store";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { AlarmPages } from "../../../src/storage/io/alarm-pages.js";

it("a request to dueOfAll has at most 64 queries, and each further type still gets its own page", async () => {
  const due = async ({ collection }: DueQuery) => [{ key: collection, at: 0 }];
  const dueOfAll = vi.fn((queries: readonly DueQuery[]) => Promise.all(queries.map(due)));
  const store = { due, dueOfAll } as unknown as Store;
  const pages = new AlarmPages(store, new VirtualClock(), (request) => request(store, {}));
  const { signal } = new AbortController();
  const collections = Array.from({ length: 100 }, (_, at) => `shop/type-${at}`);
  const read = await Promise.all(
    collections.map((collection) => pages.read({ collection, shards: [0], until: 0, limit: 1 }, signal)),
  );
  expect(Math.max(...dueOfAll.mock.calls.map(([queries]) => queries.length))).toBe(64);
  expect(read.map(({ alarms }) => alarms[0]?.key)).toEqual(collections);
});

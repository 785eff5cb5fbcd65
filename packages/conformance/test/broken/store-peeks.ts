import type { RecordId } from "@rollcall/core/store";
import { MapStore } from "../support/map-store.js";
import type { BrokenStore } from "./store-records.js";

export const brokenPeeks: readonly BrokenStore[] = [
  [
    "peeks into a cache",
    "peek sees the latest",
    "without a cache",
    class extends MapStore {
      readonly cache = new Map<string, string | null>();
      override stateOf(id: RecordId) {
        if (!this.cache.has(this.idOf(id))) this.cache.set(this.idOf(id), super.stateOf(id));
        return this.cache.get(this.idOf(id)) ?? null;
      }
    },
  ],
  [
    "leaves missing records out of a peek",
    "peek gives null",
    "return null for each",
    class extends MapStore {
      override peek(ids: readonly RecordId[]) {
        return super.peek(ids.filter((id) => this.rows.has(this.idOf(id))));
      }
    },
  ],
  [
    "peeks in the order of its keys",
    "peek returns states",
    "in the order of the ids",
    class extends MapStore {
      override peek(ids: readonly RecordId[]) {
        return super.peek(ids.toSorted((one, other) => one.key.localeCompare(other.key)));
      }
    },
  ],
  [
    "claims in order to peek",
    "peek fences no",
    "must not change the version",
    class extends MapStore {
      override async peek(ids: readonly RecordId[]) {
        return (await this.claim(ids)).map(({ state }) => state);
      }
    },
  ],
  [
    "creates the records that it peeks at",
    "peek creates no",
    "only claim creates",
    class extends MapStore {
      override stateOf(id: RecordId) {
        return this.row(id).state;
      }
    },
  ],
  [
    "takes a failed peek for missing records",
    "peek rejects",
    "never turn an error",
    class extends MapStore {
      override peek(ids: readonly RecordId[]) {
        return super.peek(ids).catch(() => ids.map(() => null));
      }
    },
  ],
];

import {
  type ClaimRequest,
  isPeeked,
  missingRecord,
  type RecordId,
  type RecordWrite,
  type StoredRecord,
} from "@rollcall/core/store";
import { MapStore, wait } from "../support/map-store.js";
import type { BrokenStore } from "./store-records.js";

/** A correct store that leaves records with a guard missing. */
class GuardedStore extends MapStore {
  override async claim(ids: readonly RecordId[], request: ClaimRequest = {}) {
    await this.travel();
    return ids.map((id) => this.claimOne(id, request));
  }

  claimOne(id: RecordId, request: ClaimRequest): StoredRecord {
    const guard = this.rows.has(this.idOf(id)) ? undefined : request.guardOf?.(id);
    return guard ? missingRecord(1, guard, this.row(guard).version) : this.load(this.raise(this.row(id)));
  }

  override accepts(write: RecordWrite): boolean {
    return write.guard ? !this.rows.has(this.idOf(write)) && this.holdsGuard(write) : super.accepts(write);
  }

  holdsGuard({ guard }: RecordWrite): boolean {
    return guard !== undefined && this.row(guard).version === guard.version;
  }

  override apply(write: RecordWrite): void {
    this.row(write).version = write.version + 1;
    super.apply(write);
  }
}

export const brokenGuards: readonly BrokenStore[] = [
  [
    "returns the present version of a peeked record",
    "a peeked record",
    "return 0",
    class extends GuardedStore {
      override claimOne(id: RecordId, request: ClaimRequest) {
        return isPeeked(id, request) ? this.load(this.row(id)) : super.claimOne(id, request);
      }
    },
  ],
  [
    "only reads the records that have a guard",
    "with a guard, a record that exists",
    "raise the version",
    class extends GuardedStore {
      override claimOne(id: RecordId, request: ClaimRequest) {
        return request.guardOf?.(id) ? this.load(this.row(id)) : super.claimOne(id, request);
      }
    },
  ],
  [
    "creates a record over an existing one",
    "with a guard, a first write is applied",
    "only a record that is missing",
    class extends GuardedStore {
      override accepts(write: RecordWrite) {
        return this.holdsGuard(write) || super.accepts(write);
      }
    },
  ],
  [
    "ignores the version of a guard",
    "with a guard, the next owner",
    "compare the version",
    class extends GuardedStore {
      override holdsGuard() {
        return true;
      }
    },
  ],
  [
    "does not lock a guard",
    "with a guard, a first write that races",
    "keep the guard locked",
    class extends GuardedStore {
      override async commit(writes: readonly RecordWrite[]) {
        const accepted = writes.filter((write) => this.accepts(write));
        await wait(1);
        for (const write of accepted) this.apply(write);
        return writes.map((write) => (accepted.includes(write) ? "ok" : "fenced"));
      }
    },
  ],
  [
    "creates a record with an empty string",
    "with a guard, a write without",
    "without a state",
    class extends GuardedStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, state: write.state ?? "" });
      }
    },
  ],
];

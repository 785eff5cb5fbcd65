/** The store in `shop.db`. It never responds to the start of a snapshot, and prints "stalled". */
import type { Store } from "@rollcall/core/store";
import { sqliteStore } from "@rollcall/sqlite";

export const store: Store = {
  ...sqliteStore({ path: "shop.db" }),
  snapshot() {
    console.error("stalled");
    return new Promise(() => {});
  },
};

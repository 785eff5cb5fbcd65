import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { storeConformance } from "@rollcall/conformance";
import * as vitest from "vitest";
import { sqliteStore } from "../src/index.js";

storeConformance(vitest, {
  name: "sqlite",
  without: {
    door: "there is no connection",
    restart: "there is no server; integration/adapters/sqlite kills processes",
  },
  open() {
    const folder = mkdtempSync(join(tmpdir(), "rollcall-sqlite-"));
    return {
      create: () => ({ store: sqliteStore({ path: join(folder, "store.db"), timeoutMs: 60_000 }) }),
      dispose: () => rmSync(folder, { recursive: true }),
    };
  },
  settleMs: 70_000,
});

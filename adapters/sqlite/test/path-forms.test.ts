import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { backendFromUrl } from "@rollcall/core";
import { sqliteAdapter, sqliteBackend } from "@rollcall/sqlite";
import { expect, it, onTestFinished } from "vitest";
import { HIDDEN, testUrlForms, warningsOf } from "../../../packages/core/test/support/url-forms.js";

const takes = (part: string) => `sqlite: this node would take the ${part}`;
const NO_URL = 'neither a URL nor ":memory:"';

testUrlForms("sqliteBackend", (path) => sqliteBackend({ path }), [
  { url: "data/shop.db" },
  { url: "/var/lib/shop/shop.db" },
  { url: "C:\\Users\\ADMINI~1\\shop.db" },
  { url: "my data/Ann's shop.db" },
  { url: "./~/shop.db" },
  { url: "data/env=test/sqlite.db" },

  { url: '"data/shop.db"', refused: takes("quotes around the path as a part of the name of its file or folder") },
  { url: "'data/shop.db'", refused: takes("quotes") },
  { url: "data/shop.db\r", refused: takes("white space") },
  { url: " data/shop.db", refused: takes("white space") },
  { url: "~/shop.db", refused: takes("~") },
  { url: '"~/shop.db"', refused: takes("quotes") },
  { url: "sqlite:data/shop.db", refused: takes("scheme") },
  { url: "jdbc:sqlite:data/shop.db", refused: takes("scheme") },
  { url: "data/shop.db?mode=rwc", refused: takes("query") },
  { url: `data/shop.db?cache=shared&_key=${HIDDEN}`, refused: takes("query") },
  { url: `Data Source=shop.db;Password=${HIDDEN}`, refused: takes("name before the =") },

  { url: "file:./dev.db", from: "Prisma", refused: NO_URL },
  { url: ":memory:", refused: NO_URL },
  { url: "sqlite:///data/shop.db", refused: NO_URL },
  { url: `libsql://shop.example?authToken=${HIDDEN}`, refused: NO_URL },
]);

testUrlForms("backendFromUrl", (url) => backendFromUrl(url, [sqliteAdapter]), [
  { url: "sqlite:data/shop.db" },
  { url: "sqlite:///var/lib/shop.db?timeoutMs=2000" },
  { url: '"sqlite:data/shop.db"\r\n' },
  { url: "jdbc:sqlite:data/shop.db" },
  { url: "sqlite:~/shop.db", refused: takes("~") },
  { url: 'sqlite:"data/shop.db"', refused: takes("quotes") },
  { url: "sqlite:data/shop.db?mode=ro", refused: "has no option mode" },
  { url: "sqlite::memory:", refused: NO_URL },
]);

it.skipIf(process.platform === "win32").each(["shop.db\r", "shop.db?mode=rwc"])(
  "a file that exists under the literal name %j is used, with a warning",
  async (name) => {
    const folder = mkdtempSync(join(tmpdir(), "rollcall-sqlite-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, name);
    writeFileSync(path, "");
    const warnings = await warningsOf(async () => {
      await using parts = sqliteBackend({ path }).open({ system: "shop" });
      expect(parts.discovery.describeQuery?.()).toContain(`file ${path} for`);
    });
    expect(warnings).toEqual([expect.stringMatching(/^ROLLCALL_URL_UNUSED_PART: .*To keep the present data/)]);
  },
);

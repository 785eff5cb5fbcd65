import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CLI } from "../lib/cli.ts";
import { programTime } from "../lib/program-time.ts";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";

const RECORDS = 100_000;
const STATE = JSON.stringify({ format: 1, values: { count: 1, name: "Ada" } });
/** The aim for the processor time, as a multiple of the floor's. */
const AIM = 3;
/** A fifth above the recorded figures. */
const LIMITS = { SQLite: { import: 4.2, export: 6.8 }, PostgreSQL: { import: 4.6, export: 3.3 } };

/** The floor has the whole file in memory, checks nothing, and knows neither versions nor alarms. */
const BULK_SQL = `
  import { readFileSync, writeFileSync } from "node:fs";
  const [command, where, table, file] = process.argv.slice(1);
  let sql;
  if (where.startsWith("postgres")) {
    const client = new (await import("pg")).Client(where);
    await client.connect();
    sql = async (text, values) => (await client.query(text, values)).rows;
  } else {
    const database = new (await import("node:sqlite")).DatabaseSync(where + ".bulk");
    sql = async (text, values = []) => database.prepare(text.replaceAll("$", "?")).all(...values);
  }
  if (command === "import") {
    await sql("CREATE TABLE " + table + " (key text PRIMARY KEY, state text)");
    const records = readFileSync(file, "utf8").trim().split("\\n").slice(1, -1).map((line) => JSON.parse(line));
    for (let from = 0; from < records.length; from += 1000) {
      const batch = records.slice(from, from + 1000);
      const places = batch.map((_, at) => "($" + (2 * at + 1) + ", $" + (2 * at + 2) + ")");
      await sql("INSERT INTO " + table + " VALUES " + places, batch.flatMap(({ key, state }) => [key, state]));
    }
  } else writeFileSync(file + ".bulk", (await sql("SELECT * FROM " + table)).map((row) => JSON.stringify(row)).join("\\n"));
  process.exit();`;

/** Compares the processor time of `rollcall store import` and `export` with that of bulk SQL. A server's time does not count. */
export async function measureTransfer(url: string, rounds: number): Promise<void> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "rollcall-"));
  const [input, output] = [join(folder.path, "input.jsonl"), join(folder.path, "output.jsonl")];
  await writeFile(input, exportText());
  const places = { SQLite: join(folder.path, "store.db"), PostgreSQL: url };
  for (const database of ["SQLite", "PostgreSQL"] as const) {
    for (const command of ["import", "export"] as const) {
      const where = places[database];
      const files = command === "import" ? ["--create", "--file", input] : ["--file", output];
      const programs = {
        "bulk SQL": (name: string) => ["--input-type=module", "--eval", BULK_SQL, command, where, name, input],
        rollcall: (name: string) => [CLI, "store", command, where, "--system", name, ...files],
      };
      const measured = await inTurns(programs, rounds, (args, round) => programTime(args(`transfer_${round}`)));
      const title = `${command} of ${RECORDS} records, ${database}`;
      const ratio = measured.ratio("rollcall", "bulk SQL", "ms");
      measured.print(title, { "processor ms": "ms" });
      verdicts.atMost(title, ratio, LIMITS[database][command], " × bulk SQL");
      verdicts.aim(title, ratio, AIM, " × bulk SQL");
    }
  }
}

function exportText(): string {
  const keys = Array.from({ length: RECORDS }, (_, at) => `key-${String(at).padStart(6, "0")}`);
  const lines = [
    { export: "rollcall-store", format: 1, system: "bench", types: ["counter"], isWhole: true },
    ...keys.map((key) => ({ type: "counter", key, state: STATE, alarms: [] })),
    { end: { records: RECORDS, alarms: 0, bytes: keys.join("").length + RECORDS * STATE.length } },
  ];
  return lines.map((line) => `${JSON.stringify(line)}\n`).join("");
}

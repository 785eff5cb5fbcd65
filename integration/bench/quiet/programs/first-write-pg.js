import pg from "pg";

const pool = new pg.Pool({ connectionString: process.argv[2] });
await pool.query("CREATE TABLE IF NOT EXISTS counters (key text PRIMARY KEY, count integer NOT NULL)");
await pool.query("INSERT INTO counters VALUES ($1, 1) ON CONFLICT (key) DO UPDATE SET count = counters.count + 1", [
  "first",
]);
console.log("written");
await pool.end();

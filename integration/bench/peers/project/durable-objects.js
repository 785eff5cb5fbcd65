/** A Durable Object for each key. Its output gate holds the response until the write is in its SQLite file. */
import { DurableObject } from "cloudflare:workers";

export class Counter extends DurableObject {
  add() {
    const count = (this.ctx.storage.kv.get("count") ?? 0) + 1;
    this.ctx.storage.kv.put("count", count);
    return count;
  }

  once() {
    const id = crypto.randomUUID();
    const count = this.ctx.storage.kv.get(id) ?? this.add();
    this.ctx.storage.kv.put(id, count);
    return count;
  }

  append() {
    return this.#messages("INSERT INTO messages (text) VALUES (hex(randomblob(500)))");
  }

  fill() {
    const numbers = "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 1000)";
    return this.#messages(`${numbers} INSERT INTO messages (text) SELECT n FROM numbers`);
  }

  keep() {
    return this.#messages("DELETE FROM messages WHERE id <= (SELECT max(id) - 10 FROM messages)");
  }

  last() {
    return this.#messages("SELECT text FROM messages ORDER BY id DESC LIMIT 50");
  }

  #messages(statement) {
    const { sql } = this.ctx.storage;
    this.table ??= sql.exec("CREATE TABLE IF NOT EXISTS messages (id INTEGER PRIMARY KEY, text TEXT)");
    return sql.exec(statement).toArray().length + 1;
  }
}

export default {
  async fetch(request, { COUNTERS }) {
    const [key, operation = "add"] = new URL(request.url).pathname.slice(1).split("/").reverse();
    return new Response(String(await COUNTERS.getByName(key)[operation]()));
  },
};

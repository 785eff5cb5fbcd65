/** A Durable Object for each key. Its output gate holds the response until the write is in its SQLite file. */
import { DurableObject } from "cloudflare:workers";

export class Counter extends DurableObject {
  add() {
    const count = (this.ctx.storage.kv.get("count") ?? 0) + 1;
    this.ctx.storage.kv.put("count", count);
    return count;
  }
}

export default {
  async fetch(request, { COUNTERS }) {
    return new Response(String(await COUNTERS.getByName(new URL(request.url).pathname).add()));
  },
};

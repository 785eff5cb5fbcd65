import { EventEmitter } from "node:events";
import { systemClock } from "@rollcall/core";
import { expect, it } from "vitest";
import type { Session, Sessions } from "../src/connections/sessions.js";
import { Listener } from "../src/notifications.js";

/** A session whose server process has the id 1. */
function start(processID: number) {
  const statements: string[] = [];
  const session = Object.assign(new EventEmitter(), { processID });
  const query = async (text: string) => {
    statements.push(text);
    return { rows: [{ pid: 1 }] };
  };
  const lent = { client: session, query, release() {}, discard() {} } as unknown as Session;
  const sessions: Sessions = { uses: [], connect: async () => lent, end: async () => {} };
  const timing = { clock: systemClock, timeoutMs: 10_000 };
  const abort = new AbortController();
  const listener = new Listener(sessions, timing, 'the "table"');
  const items = listener.notifications("orders", abort.signal)[Symbol.asyncIterator]();
  return { statements, session, abort, items, listener };
}

it("notifications end without LISTEN if a pooler is in between", async () => {
  const { items, statements } = start(4711);
  expect(await items.next()).toEqual({ done: true, value: undefined });
  expect(statements).toEqual(["SELECT pg_backend_pid()::text AS pid WHERE NOT pg_is_in_recovery() FOR SHARE"]);
});

it("notifications of other services are ignored, and all listeners removed at the end", async () => {
  const { items, statements, session, abort } = start(1);
  expect((await items.next()).done).toBe(false);
  expect(statements.at(-1)).toBe('LISTEN "the ""table"""');
  const next = items.next();
  session.emit("notification", { channel: 'the "table"', payload: "payments" });
  expect(await Promise.race([next, new Promise((resolve) => setImmediate(resolve, "nothing"))])).toBe("nothing");
  session.emit("notification", { channel: 'the "table"', payload: "orders" });
  expect((await next).done).toBe(false);
  abort.abort();
  expect((await items.next()).done).toBe(true);
  await expect.poll(() => session.eventNames()).toEqual([]);
});

it("a notification yields its key, and one without a key counts also right after it", async () => {
  const { items, session, abort } = start(1);
  await items.next();
  const notify = (...payloads: string[]) => {
    for (const payload of payloads) session.emit("notification", { channel: 'the "table"', payload, processId: 7 });
    return items.next();
  };
  expect(await notify("orders eu a:1", "orders fd00::9:1")).toEqual({ done: false, value: "fd00::9:1" });
  expect(await notify("orders a:1", "orders")).toEqual({ done: false, value: undefined });
  abort.abort();
});

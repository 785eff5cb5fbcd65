import type { Client } from "pg";
import { selectOnPrimary } from "./requests.js";
import { Responses } from "./responses.js";
import { Sender } from "./sender.js";
import { type Result, type Session, seemsPooled } from "./sessions.js";

/** Chooses the flow for the only connection of an application, without an attempt that could close it. */
export async function senderFor(client: Client & Session["client"], timeoutMs: number): Promise<Sender> {
  const cautious = new Sender({ maySync: false });
  // In pipeline mode, the next responses may be those of the application.
  if (Reflect.get(client, "pipeline") || !client.connection?.parse) return cautious;
  const responses = Responses.of(client.connection);
  const ask = (text: string) => cautious.send(client, text, timeoutMs) as Promise<Result>;
  const { rows } = await ask(selectOnPrimary("SELECT pg_backend_pid()::text AS id"));
  if (rows[0]?.id !== String(client.processID) && responses.status === "I") {
    if (seemsPooled(client)) return cautious;
    try {
      // Pgpool-II may have passed on the process id of a standby.
      await ask("SHOW pool_version");
    } catch (error) {
      if (Object(error).severity) return cautious;
      throw error;
    }
  }
  return new Sender({ maySync: true });
}

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { text as readText } from "node:stream/consumers";
import { ClusterSystem } from "@rollcall/cluster";
import { ActorError, withOptions } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { postgresBackend } from "@rollcall/postgres";
import { sqliteBackend } from "@rollcall/sqlite";
import { Chat } from "./chat.js";

const MAX_BODY_BYTES = 16_000;
const PAGE = readFileSync(new URL("../public/index.html", import.meta.url));
const { DATABASE_URL, HTTP_HOST = "127.0.0.1", MANAGEMENT_PORT } = process.env;
const [port = "3001", path = "data/chats.db"] = process.argv.slice(2);

const system = await ClusterSystem.start("agent", (settings) => {
  settings.backend = DATABASE_URL ? postgresBackend({ url: DATABASE_URL }) : sqliteBackend({ path });
  // Lets answers go on through a failover. A second instance does no harm: chats are stored, and tools are idempotent.
  if (DATABASE_URL) settings.withoutRegistry = "continue";
  if (!DATABASE_URL) settings.node.port = 0; // any free port, which the other processes learn from the backend
});
const chats = entities(system).host("chat", { actor: Chat, store: true, maxAlarmAttempts: 5 });

async function sendEvents(key: string, from: number, response: ServerResponse): Promise<void> {
  const closed = new AbortController();
  const { signal } = closed;
  response.on("close", () => closed.abort());
  response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" }).write("retry: 500\n\n");
  let hasSent = false;
  try {
    for await (const [position, event] of withOptions(chats.get(key), { signal }).events(from)) {
      hasSent = true;
      if (!response.write(`id: ${position}\ndata: ${JSON.stringify(event)}\n\n`))
        await once(response, "drain", { signal });
    }
  } catch (error) {
    if (!(error instanceof ActorError && error.code === "INVALID_ARGUMENTS")) throw error;
    if (hasSent) return; // a compaction has overtaken the reader, which reconnects with its id
    // The chat no longer has the reader's position. The browser empties its page, and reconnects without an id.
    response.write('id:\ndata: {"type":"deleted"}\n\n');
  }
}

async function respond(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { headers, method, url = "" } = request;
  const [pathname = ""] = url.split("?", 1);
  if (pathname === "/") return response.writeHead(200, { "content-type": "text/html; charset=utf-8" }).end(PAGE);
  const [, key = "", action] = /^\/chats\/([\w-]{1,100})\/(\w+)$/.exec(pathname) ?? [];
  // Browsers let the page of any site post plain text, with the user's cookies.
  if (method === "POST" && (headers["sec-fetch-site"] ?? "same-origin") !== "same-origin")
    return response.writeHead(403).end("Other sites cannot post.");
  if (method === "POST" && !(Number(headers["content-length"]) <= MAX_BODY_BYTES))
    return response.writeHead(413).end(`Send a Content-Length of at most ${MAX_BODY_BYTES} bytes.`);
  const reply = (isAccepted: boolean, refusal: string) =>
    isAccepted ? response.end() : response.writeHead(409).end(refusal);
  switch (`${method} ${action}`) {
    case "GET events": {
      const last = String(headers["last-event-id"]);
      await sendEvents(key, /^\d{1,15}$/.test(last) ? Number(last) + 1 : 0, response);
      return response.end();
    }
    case "POST ask": {
      const question = await readText(request);
      if (question.trim() === "") return response.writeHead(400).end("The question is empty.");
      return reply(await chats.get(key).ask(question), "The previous question is still open.");
    }
    case "POST approve":
    case "POST deny":
      return reply(
        await chats.get(key).decide(await readText(request), action === "approve"),
        "That is already decided.",
      );
    case "POST stop":
      await chats.get(key).stop();
      return response.end();
    case "POST delete":
      return reply(await chats.get(key).delete(), "Wait until the refund has ended.");
    default:
      return response.writeHead(404).end("Not found.");
  }
}

const server = createServer((request, response) => {
  respond(request, response).catch((error: unknown) => {
    if (!response.closed) console.error(error);
    if (response.headersSent) response.end();
    else response.writeHead(503).end("The chat is unavailable. Please try again.");
  });
});
// The grace period is several times as long as a usual answer. Browsers reopen their event streams.
gracefulShutdown(system, { servers: [server], graceMs: 150_000, drainMs: 2_000, streamsMs: 0 });
if (MANAGEMENT_PORT)
  await managementServer(system, {
    host: HTTP_HOST,
    port: Number(MANAGEMENT_PORT),
    ready: { http: () => server.listening },
  });
await system.cluster.joined();
server.listen(Number(port), HTTP_HOST, () => console.log(`http://${HTTP_HOST}:${port}`));

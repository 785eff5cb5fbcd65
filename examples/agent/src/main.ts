import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { text as readText } from "node:stream/consumers";
import { ClusterSystem } from "@rollcall/cluster";
import { withOptions } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { entities } from "@rollcall/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { chatWith } from "./chat.js";
import { countingModel } from "./model.js";

const MAX_QUESTION_BYTES = 16_000;
const PAGE = readFileSync(new URL("../public/index.html", import.meta.url));
const [port = "3001", path = "data/chats.db"] = process.argv.slice(2);

const system = await ClusterSystem.start("agent", (settings) => {
  settings.backend = sqliteBackend({ path });
  settings.node.port = 0; // any free port, which the other processes learn from the backend
});
const chats = entities(system).host("chat", { actor: chatWith(countingModel), store: true });

async function sendEvents(key: string, from: number, response: ServerResponse): Promise<void> {
  const closed = new AbortController();
  const { signal } = closed;
  response.on("close", () => closed.abort());
  response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" }).write("retry: 500\n\n");
  for await (const [position, event] of withOptions(chats.get(key), { signal }).events(from)) {
    if (!response.write(`id: ${position}\ndata: ${JSON.stringify(event)}\n\n`))
      await once(response, "drain", { signal });
  }
}

async function respond(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { headers, method, url = "" } = request;
  if (url === "/") return response.writeHead(200, { "content-type": "text/html; charset=utf-8" }).end(PAGE);
  const [, key = "", action] = /^\/chats\/([\w-]{1,100})\/(\w+)$/.exec(url) ?? [];
  switch (`${method} ${action}`) {
    case "GET events": {
      const last = String(headers["last-event-id"]);
      await sendEvents(key, /^\d{1,15}$/.test(last) ? Number(last) + 1 : 0, response);
      return response.end();
    }
    case "POST ask": {
      if (!(Number(headers["content-length"]) <= MAX_QUESTION_BYTES))
        return response.writeHead(413).end("The question is too long.");
      const isAccepted = await chats.get(key).ask(await readText(request));
      return isAccepted ? response.end() : response.writeHead(409).end("Wait for the answer, or stop it.");
    }
    case "POST stop":
      await chats.get(key).stop("Stopped.");
      return response.end();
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
// The grace period is longer than an answer, so a deploy interrupts none. Browsers reopen their event streams.
gracefulShutdown(system, { servers: [server], graceMs: 150_000, drainMs: 2_000, streamsMs: 0 });
await system.cluster.joined();
server.listen(Number(port), "127.0.0.1", () => console.log(`http://127.0.0.1:${port}`));

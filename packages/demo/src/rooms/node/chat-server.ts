import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { EntityRefs } from "@rollcall/entities";
import { type ChatMessage, ROOMS } from "../page/chat-state.js";
import { chatPage } from "./chat-page.js";
import type { Room } from "./room.js";
import { RoomViews } from "./room-views.js";

/** Much longer than the longest message, in bytes. */
const MAX_BODY = 8_000;
/** Names under which browsers of this machine ask. Others belong to web sites that lead their visitors here. */
const LOCAL = /^(127\.0\.0\.1|localhost)(:\d+)?$/;

/** What one process of the chat serves to browsers: the page, its events, and new messages. */
export class ChatServer implements AsyncDisposable {
  readonly views = new RoomViews((state) => this.#tellAll("room", state));
  readonly #rooms: EntityRefs<Room>;
  readonly #visit: unknown;
  readonly #page = chatPage();
  readonly #streams = new Set<ServerResponse>();
  readonly #server: Server;

  private constructor(process: string, processes: readonly string[], rooms: EntityRefs<Room>) {
    this.#visit = { process, processes };
    this.#rooms = rooms;
    this.#server = createServer((request, response) => {
      this.#answer(request, response).catch(() => response.writeHead(503).end());
    });
  }

  static async start(process: string, processes: readonly string[], rooms: EntityRefs<Room>): Promise<ChatServer> {
    const server = new ChatServer(process, processes, rooms);
    await once(server.#server.listen(0, "127.0.0.1"), "listening");
    return server;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Ends the events, so that the pages connect to another process, and answers the last requests. */
  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const stream of this.#streams) stream.end();
    await closed;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { headers, method, url } = request;
    if (!LOCAL.test(headers.host ?? "")) response.writeHead(403).end();
    else if (method === "GET" && url === "/events") this.#stream(response);
    else if (method === "GET" && url === "/") {
      const { html, policy } = this.#page;
      const type = { "content-type": "text/html; charset=utf-8", "content-security-policy": policy };
      response.writeHead(200, { ...type, "cache-control": "no-store" }).end(html);
    } else if (method === "POST" && url === "/say") response.writeHead(await this.#say(request)).end();
    else response.writeHead(404).end();
  }

  #stream(response: ServerResponse): void {
    response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
    this.#streams.add(response);
    response.on("close", () => this.#streams.delete(response));
    tell(response, "visit", this.#visit);
    for (const state of this.views.states) tell(response, "room", state);
  }

  /** @returns the status of the answer */
  async #say(request: IncomingMessage): Promise<number> {
    // Pages of other origins cannot send this type without permission.
    if (request.headers["content-type"] !== "application/json") return 415;
    if (!(Number(request.headers["content-length"]) <= MAX_BODY)) return 413;
    const { message, room } = Object(await json(request).catch(() => undefined)) as Record<string, unknown>;
    if (!ROOMS.includes(room as string) || !isMessage(message)) return 400;
    const { author, id, text } = message;
    await this.#rooms.get(room as string).say({ author, id, text });
    return 204;
  }

  #tellAll(event: string, data: unknown): void {
    for (const stream of this.#streams) tell(stream, event, data);
  }
}

function tell(stream: ServerResponse, event: string, data: unknown): void {
  stream.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`);
}

function isMessage(value: unknown): value is ChatMessage {
  const { author, id, text } = Object(value) as Record<string, unknown>;
  return isText(author, 30) && isText(id, 40) && isText(text, 500);
}

function isText(value: unknown, longest: number): boolean {
  return typeof value === "string" && value.length > 0 && value.length <= longest;
}

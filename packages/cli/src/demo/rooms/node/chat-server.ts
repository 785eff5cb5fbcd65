import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { isActorError, withOptions } from "@rollcall/cluster/actors";
import type { EntityRefs } from "@rollcall/entities";
import { type ChatMessage, type ChatState, ROOMS } from "../page/chat-state.js";
import { chatPage } from "./chat-page.js";
import type { Room } from "./room.js";
import { RoomViews } from "./room-views.js";

/** Much longer than the longest message, in bytes. */
const MAX_BODY = 8_000;
/** Names under which browsers of this machine ask. Others belong to web sites that lead their visitors here. */
const LOCAL = /^(127\.0\.0\.1|localhost)(:\d+)?$/;

/** What one process of the chat serves to browsers: the page, the state of the rooms, and new messages. */
export class ChatServer implements AsyncDisposable {
  readonly views = new RoomViews();
  readonly #rooms: EntityRefs<Room>;
  readonly #visit: Omit<ChatState, "rooms">;
  readonly #page = chatPage();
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

  /** Responds to the last requests. */
  async [Symbol.asyncDispose](): Promise<void> {
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { headers, method, url = "" } = request;
    const route = `${method} ${url.split("?", 1)[0]}`;
    const send = (status: number, type: string, body: string) => {
      const content = { "content-type": `${type}; charset=utf-8`, "content-security-policy": this.#page.policy };
      response.writeHead(status, { ...content, "cache-control": "no-store" }).end(body);
    };
    if (!LOCAL.test(headers.host ?? ""))
      send(403, "text/plain", "The chat is at the address that the demo has printed.");
    else if (route === "GET /") send(200, "text/html", this.#page.html);
    else if (route === "GET /state") {
      const state: ChatState = { ...this.#visit, rooms: this.views.states };
      send(200, "application/json", JSON.stringify(state));
    } else if (route === "POST /say") {
      const { status, total } = await this.#say(request);
      send(status, "text/plain", String(total ?? ""));
    } else send(404, "text/plain", `There is no such page. The chat is at http://${headers.host}/`);
  }

  /** @returns the status of the response, and the room's `total` with the message if the room has stored it */
  async #say(request: IncomingMessage): Promise<{ status: number; total?: number }> {
    // Pages of other origins cannot send this type without permission.
    if (request.headers["content-type"] !== "application/json") return { status: 415 };
    if (!(Number(request.headers["content-length"]) <= MAX_BODY)) return { status: 413 };
    const { message, room } = Object(await json(request).catch(() => undefined)) as Record<string, unknown>;
    if (!ROOMS.includes(room as string) || !isMessage(message)) return { status: 400 };
    const { author, id, text } = message;
    try {
      // The page repeats a message if it does not know whether it arrived.
      const target = withOptions(this.#rooms.get(room as string), { idempotencyKey: id });
      return { status: 200, total: await target.say({ author, id, text }) };
    } catch (error) {
      const isReusedId = isActorError(error) && error.code === "INVALID_ARGUMENTS";
      return { status: isReusedId ? 422 : 503 };
    }
  }
}

function isMessage(value: unknown): value is ChatMessage {
  const { author, id, text } = Object(value) as Record<string, unknown>;
  return isText(author, 30) && isText(id, 40) && isText(text, 500);
}

function isText(value: unknown, longest: number): boolean {
  return typeof value === "string" && value.length > 0 && value.length <= longest;
}

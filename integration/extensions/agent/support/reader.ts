import { get, type IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { expect, onTestFinished } from "vitest";
import { startAgent } from "./agent.ts";
import { type Completion, startServices } from "./services.ts";

export interface ChatEvent {
  readonly type: string;
  readonly text?: string;
  readonly id?: string;
}

/** A client of a chat's event stream. It keeps the paragraphs that the page would show. */
export class Reader {
  readonly #url: string;
  readonly events: ChatEvent[] = [];
  readonly shown: string[] = [];
  lastId = "";
  /** Runs when a connection opens. The reader reads nothing meanwhile. */
  onOpen = async () => {};
  #hasDraft = false;

  constructor(url: string) {
    this.#url = url;
  }

  /** Connects with its last id, and disconnects after the `count`th event of one of the types. */
  async readUntil(types: string | string[], count = 1): Promise<this> {
    for (;;) {
      const input = await new Promise<IncomingMessage>((resolve, reject) => {
        get(`${this.#url}/events`, { headers: { "last-event-id": this.lastId } }, resolve).on("error", reject);
      });
      await this.onOpen();
      for await (const line of createInterface({ input }).on("error", () => {})) {
        if (line.startsWith("id:")) this.lastId = line.slice("id:".length).trim();
        if (!line.startsWith("data:")) continue;
        const event: ChatEvent = JSON.parse(line.slice("data:".length));
        this.#show(event);
        if (![types].flat().includes(event.type) || --count > 0) continue;
        input.destroy();
        return this;
      }
    }
  }

  #show(event: ChatEvent): void {
    const { text, type } = event;
    this.events.push(event);
    if (type === "text") {
      this.shown[this.shown.length - 1] += text ?? "";
      return;
    }
    if (this.#hasDraft && (type === "begin" || type === "failed" || this.shown.at(-1) === "")) this.shown.pop();
    this.#hasDraft = type === "begin";
    if (type === "deleted") this.shown.length = 0;
    else if (type !== "end") this.shown.push(this.#hasDraft ? "" : (text ?? type));
  }
}

/** The example without a browser, and a model that `complete` plays. */
export async function startChat(complete: (completion: Completion) => unknown, path?: string) {
  const { env, server } = await startServices("127.0.0.1", complete, ({ response }) => response.end());
  onTestFinished(() => server.close().closeAllConnections());
  const { origin } = await startAgent(env, path);
  const url = `${origin}/chats/one`;
  const post = async (action: string, body = "") =>
    expect((await fetch(`${url}/${action}`, { method: "POST", body })).status).toBe(200);
  const user = new Reader(url);
  return {
    post,
    user,
    newReader: () => new Reader(url),
    /** @returns the event that ends the answer */
    async ask(question: string) {
      await post("ask", question);
      return (await user.readUntil(["end", "stopped", "failed"])).events.at(-1);
    },
  };
}

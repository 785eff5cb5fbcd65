/** The users of `examples/agent`, its model and its payment service. SIGUSR2 starts the users, and SIGTERM ends them. */
import { EventEmitter, once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { emit, readSetup } from "../../../harness/processes/parent.ts";
import { now } from "../../../harness/processes/protocol.ts";
import { type Completion, countTo, type Payment, startServices } from "../support/services.ts";

type Noted = "began-again" | "approved" | "paid" | "payer" | "tool-again" | "wrong";

export type UsersEvent = Report & { readonly at: number };

type Report =
  | { readonly kind: "ready"; readonly env: NodeJS.ProcessEnv }
  | { readonly kind: "first-word"; readonly waitedMs: number }
  | { readonly kind: "answered"; readonly chat: number; readonly askedAt: number }
  | { [Kind in Noted]: { readonly kind: Kind; readonly what: string } }[Noted];

const WORD_MS = 2_000;
const PAYMENT_MS = 1_000;
const RETRY_MS = 250;

const { chats, host, urls } = readSetup<{ chats: number; host: string; urls: string[] }>();
const report = (event: Report) => emit({ ...event, at: now() });
const prompts = new Set<string>();
const keys = new Set<string>();

async function complete(completion: Completion): Promise<void> {
  const prompt = completion.body.messages.at(-1)?.content ?? "";
  if (prompts.has(prompt)) report({ kind: "began-again", what: prompt });
  prompts.add(prompt);
  const words = Number(/count to (\d+)/.exec(prompt)?.[1] ?? 3);
  for (let word = 1; word <= words && !completion.response.closed; word++) {
    completion.say(`${word} `);
    await pause(WORD_MS);
  }
  completion.end(...(/refund (\S+)/.exec(prompt)?.slice(1) ?? []));
}

async function pay({ key, order, response }: Payment): Promise<void> {
  report({ kind: keys.has(key) ? "tool-again" : "paid", what: order });
  report({ kind: "payer", what: `${response.socket?.remoteAddress}` });
  keys.add(key);
  await pause(PAYMENT_MS);
  response.end();
}

class User {
  readonly #chat: number;
  readonly #events = new EventEmitter();
  #requests = 0;
  #position = -1;
  #id = -1;
  #isCompacted = false;
  #draft = "";
  #approval = "";

  constructor(chat: number) {
    this.#chat = chat;
  }

  async talk(ending: AbortSignal): Promise<void> {
    await pause(this.#chat * 75);
    void this.#follow();
    for (let turn = 0; !ending.aborted; turn++) {
      const order = `${this.#chat}-${turn}`;
      const words = 3 + ((this.#chat + turn * 2) % 5);
      const wantsRefund = (this.#chat + turn) % 3 === 0;
      const approval = wantsRefund && once(this.#events, "approval");
      await this.#expectAnswer("ask", `count to ${words}, ${wantsRefund ? "refund" : "about"} ${order}`, words);
      if (await approval) {
        report({ kind: "approved", what: order });
        await this.#expectAnswer("approve", this.#approval, 3);
      }
      await pause(2_000 + ((this.#chat + turn) % 7) * 1_000);
    }
  }

  async #expectAnswer(action: string, body: string, words: number): Promise<void> {
    const askedAt = now();
    const dueAt = askedAt + (action === "approve" ? PAYMENT_MS : 0);
    this.#events.once("text", () => report({ kind: "first-word", waitedMs: now() - dueAt }));
    const ended = once(this.#events, "end");
    for (const before = this.#position; this.#position === before; await pause(RETRY_MS)) {
      const response = await fetch(this.#url(action), { method: "POST", body }).catch(() => undefined);
      await response?.body?.cancel();
      if (response && response.status !== 503) break;
    }
    await ended;
    if (this.#draft !== countTo(words)) report({ kind: "wrong", what: `${body}: ${this.#draft}` });
    report({ kind: "answered", chat: this.#chat, askedAt });
  }

  /** Each request goes to the next machine, as through a load balancer. */
  #url(action: string): string {
    return `${urls[(this.#chat + this.#requests++) % urls.length]}/chats/${this.#chat}/${action}`;
  }

  async #follow(): Promise<void> {
    for (; ; await pause(RETRY_MS)) {
      try {
        const input = await new Promise<IncomingMessage>((resolve, reject) => {
          get(this.#url("events"), { headers: { "last-event-id": this.#position } }, resolve).on("error", reject);
        });
        for await (const line of createInterface({ input })) this.#read(line);
      } catch {
        // The process has ended. A browser reconnects, too.
      }
    }
  }

  #read(line: string): void {
    if (line.startsWith("id:")) this.#id = Number(line.slice("id:".length));
    if (!line.startsWith("data:")) return;
    const { id, text, type } = JSON.parse(line.slice("data:".length));
    // A compacted answer is a `begin` under the reader's own id, and one `text` under the id of its last token.
    const step = this.#id - this.#position;
    if (!(step === 1 || (step === 0 && type === "begin") || (step > 1 && this.#isCompacted)))
      report({ kind: "wrong", what: `chat ${this.#chat} got ${this.#id} after ${this.#position}` });
    this.#isCompacted = step === 0;
    this.#position = this.#id;
    if (type === "begin" || type === "failed") this.#draft = "";
    if (type === "text") this.#draft += text;
    if (type === "approval") this.#approval = id;
    this.#events.emit(type === "failed" ? "end" : type);
  }
}

const { env } = await startServices(host, complete, pay);
const ending = new AbortController();
process.once("SIGTERM", () => ending.abort());
const started = once(process, "SIGUSR2");
report({ kind: "ready", env });
await started;
await Promise.all(Array.from({ length: chats }, (_, chat) => new User(chat).talk(ending.signal)));
process.exit();

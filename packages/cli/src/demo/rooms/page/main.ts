/** The script of the chat's page. It is served as it was compiled, so it can only import types. */
import type { ChatMessage, ChatState, RoomState } from "./chat-state.js";

/** Pause before the page asks for the state again, or sends a message again, in milliseconds. */
const PAUSE_MS = 200;
/** How long the page waits for a response, in milliseconds. */
const TIMEOUT_MS = 3_000;
/** The most messages that the page keeps of a room while the visitor reads the older ones. */
const MAX_MESSAGES = 1_000;

/** A message of this page that its room has not shown yet. */
interface OwnMessage {
  readonly room: string;
  readonly message: ChatMessage;
  /** Set when the room has stored the message: the room's `total` with it. */
  total?: number;
  /** Set when the message was refused: the status of that response. */
  refusal?: number;
}

const states = new Map<string, RoomState>();
/** Where each room was last. */
const homes = new Map<string, string>();
let outbox = recall<OwnMessage[]>("outbox") ?? [];
let isSending = false;
let processes: readonly string[] = [];
/** The process that serves this page. Undefined without a connection. */
let servedBy: string | undefined;
/** Whether the visitor has last scrolled to the end. When the window has changed, it is too late to measure that. */
let wasAtEnd = true;

const author = byId<HTMLInputElement>("author");
const draft = byId<HTMLInputElement>("draft");
const log = byId("messages");
author.value = recall<string>("author") ?? `guest ${Math.floor(Math.random() * 900 + 100)}`;
remember("author", author.value);
author.addEventListener("input", () => remember("author", author.value));
addEventListener("hashchange", showEnd);
log.addEventListener("scroll", () => {
  wasAtEnd = isAtEnd();
});
addEventListener("resize", () => {
  if (wasAtEnd) scrollToEnd();
});
// The outbox survives a reload, but not the end of its tab.
addEventListener("beforeunload", (event) => {
  if (nextToSend() !== undefined) event.preventDefault();
});
byId("form").addEventListener("submit", (event) => {
  event.preventDefault();
  const text = draft.value.trim();
  if (text === "") return;
  draft.value = "";
  const message = { id: crypto.randomUUID(), author: author.value.trim() || "guest", text };
  outbox.push({ room: currentRoom(), message });
  remember("outbox", outbox);
  showEnd();
  void sendAll();
});
void poll();
void sendAll();

function currentRoom(): string {
  return location.hash.slice(1).toLowerCase() || "lobby";
}

/** The page polls, because a browser opens only six connections to a server, and a stream would hold one for each tab. */
async function poll(): Promise<never> {
  let shown: string | undefined;
  for (;;) {
    const { body, status } = await request("state");
    const latest = status === 200 ? body : "";
    if (latest !== shown) {
      if (latest === "") servedBy = undefined;
      else learn(JSON.parse(latest) as ChatState);
      show();
    }
    shown = latest;
    await pause();
  }
}

function learn(chat: ChatState): void {
  servedBy = chat.process;
  processes = chat.processes;
  for (const state of chat.rooms) {
    const known = states.get(state.room) ?? state;
    const isRead = state.room === currentRoom() && !isAtEnd();
    // A process that has just started can know less than the page.
    if (state.total >= known.total) states.set(state.room, isRead ? withOlderMessages(state, known) : state);
    if (state.home !== undefined) homes.set(state.room, state.home);
  }
}

/** Adds the messages that the room has dropped, because the visitor may be reading them. It adds none before a gap. */
function withOlderMessages(state: RoomState, known: RoomState): RoomState {
  const shared = state.messages.length - (state.total - known.total);
  if (shared < 0) return state;
  const older = known.messages.slice(0, Math.max(0, known.messages.length - shared));
  return { ...state, messages: [...older, ...state.messages].slice(-MAX_MESSAGES) };
}

function nextToSend(): OwnMessage | undefined {
  return outbox.find(({ refusal, total }) => total === undefined && refusal === undefined);
}

/** Sends one message at a time, which keeps them in order. A room stores a repeated message only once. */
async function sendAll(): Promise<void> {
  if (isSending) return;
  isSending = true;
  for (let own = nextToSend(); own !== undefined; own = nextToSend()) {
    const { body, status } = await request("say", { room: own.room, message: own.message });
    if (status === undefined || status >= 500) {
      await pause();
      continue;
    }
    if (status === 200) own.total = Number(body);
    else own.refusal = status;
    show();
  }
  isSending = false;
}

/** Sends a GET, or a POST if there is content. The result has no status if no whole response arrived in time. */
async function request(path: string, content?: unknown): Promise<{ status?: number; body: string }> {
  try {
    // `fetch` refuses a relative URL if the address of the page has a user name.
    const response = await fetch(`${location.origin}/${path}`, {
      headers: { "content-type": "application/json", "x-process": servedBy ?? "any" },
      cache: "no-store",
      signal: AbortSignal.timeout(TIMEOUT_MS),
      ...(content !== undefined && { method: "POST", body: JSON.stringify(content) }),
    });
    return { status: response.status, body: await response.text() };
  } catch {
    return { body: "" };
  }
}

function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
}

function remember(key: string, value: unknown): void {
  try {
    sessionStorage.setItem(key, JSON.stringify(value));
  } catch {
    // A browser can forbid storage. The page still warns before it loses a message.
  }
}

function recall<Value>(key: string): Value | undefined {
  try {
    return JSON.parse(sessionStorage.getItem(key) ?? "null") ?? undefined;
  } catch {
    return undefined;
  }
}

function isAtEnd(): boolean {
  return log.scrollTop + log.clientHeight >= log.scrollHeight - 20;
}

function scrollToEnd(): void {
  log.scrollTop = log.scrollHeight;
  wasAtEnd = true;
}

function showEnd(): void {
  show();
  scrollToEnd();
}

function show(): void {
  const follows = isAtEnd();
  outbox = outbox.filter((own) => !isInRoom(own));
  remember("outbox", outbox);
  showProcesses();
  showRoom();
  if (follows) scrollToEnd();
}

/** A room keeps only its latest messages, so the page may never see the id of its own. */
function isInRoom({ message, room, total = Infinity }: OwnMessage): boolean {
  const state = states.get(room);
  return state !== undefined && (state.total >= total || state.messages.some(({ id }) => id === message.id));
}

function showProcesses(): void {
  // The page cannot tell whether a process, the network or the browser is at fault.
  const at = servedBy ? ["This page is served by process ", badge(servedBy)] : ["No connection. Trying again…"];
  update(byId("connection"), ...at);
  const focused = document.activeElement?.getAttribute("href");
  update(
    byId("processes"),
    ...processes.map((name) => {
      const rooms = [...states.values()].filter(({ room }) => homes.get(room) === name);
      rooms.sort((one, other) => (one.room < other.room ? -1 : 1));
      const list = rooms.length > 0 ? element("ul", {}, ...rooms.map(link)) : element("p", {}, "no rooms now");
      return element(
        "section",
        { "data-key": name, "data-process": name },
        element("h2", {}, "Process ", badge(name)),
        list,
      );
    }),
  );
  if (focused) document.querySelector<HTMLElement>(`a[href="${CSS.escape(focused)}"]`)?.focus();
}

function showRoom(): void {
  const room = currentRoom();
  const isUnknown = states.size > 0 && !states.has(room);
  const { home, messages = [] } = states.get(room) ?? {};
  const away = isUnknown ? "Choose a room above." : homes.has(room) ? "moving…" : "opening…";
  update(byId("room"), isUnknown ? "No such room" : room);
  update(byId("home"), ...(home === undefined ? [away] : ["lives in process ", badge(home)]));
  byId<HTMLButtonElement>("send").disabled = isUnknown;
  update(log, ...messages.map((message) => line(message)), ...outbox.filter((own) => own.room === room).map(ownLine));
}

function ownLine({ message, refusal }: OwnMessage): HTMLElement {
  if (refusal === undefined) return line(message, "waiting");
  return line({ ...message, text: `${message.text} (not sent: status ${refusal})` }, "waiting refused");
}

function link({ home, room, total }: RoomState): HTMLElement {
  const state = home === undefined ? "moving" : undefined;
  const here = room === currentRoom() ? "page" : undefined;
  const count = element("span", { class: "count" }, home === undefined ? "moving…" : String(total));
  return element(
    "li",
    { "data-key": room },
    element("a", { href: `#${room}`, class: state, "aria-current": here }, `${room} `, count),
  );
}

function line({ author: from, id, text }: ChatMessage, state?: string): HTMLElement {
  return element("li", { class: state, "data-key": id }, element("b", {}, from), ` ${text}`);
}

function badge(name: string): HTMLElement {
  return element("span", { class: "badge", "data-name": name }, name);
}

/** Creates an element. Texts become text nodes, never HTML. */
function element(
  name: string,
  attributes: Readonly<Record<string, string | undefined>>,
  ...children: readonly (Node | string)[]
): HTMLElement {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) if (value !== undefined) made.setAttribute(key, value);
  made.append(...children);
  return made;
}

/**
 * Gives an element these children, but keeps those that it has already, by their `data-key` or else by their place. A
 * browser loses a click if the pressed element is replaced, and the reader's place if the text in view is.
 */
function update(parent: Element, ...children: readonly (Node | string)[]): void {
  const keyOf = (node: Node, at: number) =>
    (node instanceof HTMLElement && node.dataset.key) || `${node.nodeName} ${at}`;
  const old = new Map([...parent.childNodes].map((node, at) => [keyOf(node, at), node]));
  const next = [...element("div", {}, ...children).childNodes].map((node, at) =>
    changed(old.get(keyOf(node, at)), node),
  );
  for (const node of [...parent.childNodes]) if (!next.includes(node)) node.remove();
  for (const [at, node] of next.entries()) {
    if (parent.childNodes[at] !== node) parent.insertBefore(node, parent.childNodes[at] ?? null);
  }
}

/** Returns `old`, made equal to `wanted`. Without `old`, returns `wanted`. */
function changed(old: ChildNode | undefined, wanted: ChildNode): ChildNode {
  if (old === undefined || old.isEqualNode(wanted)) return old ?? wanted;
  if (old instanceof Element && wanted instanceof Element) {
    for (const name of old.getAttributeNames()) if (!wanted.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of wanted.attributes) old.setAttribute(name, value);
    update(old, ...wanted.childNodes);
  } else old.nodeValue = wanted.nodeValue;
  return old;
}

function byId<Type extends HTMLElement>(id: string): Type {
  return document.getElementById(id) as Type;
}

/** The script of the chat's page. It is served as it was compiled, so it can only import types. */
import type { ChatMessage, RoomState } from "./chat-state.js";

/** Pause before the page connects again, or sends a message again, in milliseconds. */
const RETRY_MS = 300;

interface Visit {
  /** The process that serves this page. */
  readonly process: string;
  readonly processes: readonly string[];
}

const states = new Map<string, RoomState>();
/** Where each room was last. */
const homes = new Map<string, string>();
/** Messages of this page that no room has shown yet. */
const unconfirmed = new Map<string, { readonly room: string; readonly message: ChatMessage }>();
let visit: Visit | undefined;
let isConnected = false;
let current = decodeURIComponent(location.hash.slice(1)) || "lobby";

const author = byId<HTMLInputElement>("author");
const draft = byId<HTMLInputElement>("draft");
const log = byId("messages");
author.value = sessionStorage.getItem("author") ?? `guest ${Math.floor(Math.random() * 900 + 100)}`;
author.addEventListener("change", () => sessionStorage.setItem("author", author.value));
addEventListener("hashchange", () => {
  current = decodeURIComponent(location.hash.slice(1)) || "lobby";
  show();
});
byId("form").addEventListener("submit", (event) => {
  event.preventDefault();
  const text = draft.value.trim();
  if (text === "") return;
  draft.value = "";
  const message = { id: crypto.randomUUID(), author: author.value.trim() || "guest", text };
  unconfirmed.set(message.id, { room: current, message });
  show();
  void send(current, message);
});
connect();

function connect(): void {
  const events = new EventSource("events");
  events.addEventListener("visit", ({ data }) => {
    visit = JSON.parse(data) as Visit;
    isConnected = true;
    show();
  });
  events.addEventListener("room", ({ data }) => {
    const state = JSON.parse(data) as RoomState;
    states.set(state.room, state);
    if (state.home !== undefined) homes.set(state.room, state.home);
    for (const { id } of state.messages) unconfirmed.delete(id);
    show();
  });
  // Whichever process answers next has all rooms, too.
  events.addEventListener("error", () => {
    events.close();
    isConnected = false;
    show();
    setTimeout(connect, RETRY_MS);
  });
}

/** Sends a message until a process accepts it. The room ignores it if it has it already. */
async function send(room: string, message: ChatMessage): Promise<void> {
  const headers = { "content-type": "application/json" };
  const request = { method: "POST", headers, body: JSON.stringify({ room, message }) };
  const isDone = await fetch("say", request).then(
    ({ status }) => status < 500,
    () => false,
  );
  if (!isDone) setTimeout(() => void send(room, message), RETRY_MS);
}

function show(): void {
  const { process = "", processes = [] } = visit ?? {};
  const at = isConnected ? ["This page is served by process ", badge(process)] : ["Connecting to another process…"];
  byId("connection").replaceChildren(...at);
  const focused = document.activeElement?.getAttribute("href");
  byId("processes").replaceChildren(
    ...processes.map((name) => {
      const rooms = [...states.values()].filter(({ room }) => homes.get(room) === name);
      rooms.sort((one, other) => (one.room < other.room ? -1 : 1));
      const list = rooms.length > 0 ? element("ul", {}, ...rooms.map(link)) : element("p", {}, "no rooms now");
      return element("section", { "data-process": name }, element("h2", {}, "Process ", badge(name)), list);
    }),
  );
  if (focused) document.querySelector<HTMLElement>(`a[href="${CSS.escape(focused)}"]`)?.focus();
  const { home, messages = [], room } = states.get(current) ?? {};
  byId("room").replaceChildren(current);
  byId("home").replaceChildren(
    ...(home === undefined ? [room === undefined ? "opening…" : "moving…"] : ["lives in process ", badge(home)]),
  );
  const isAtEnd = log.scrollTop + log.clientHeight >= log.scrollHeight - 20;
  const waiting = [...unconfirmed.values()].filter((each) => each.room === current);
  log.replaceChildren(
    ...messages.map((message) => line(message)),
    ...waiting.map(({ message }) => line(message, "waiting")),
  );
  if (isAtEnd) log.scrollTop = log.scrollHeight;
}

function link({ home, room, total }: RoomState): HTMLElement {
  const state = home === undefined ? "moving" : undefined;
  const here = room === current ? "page" : undefined;
  const count = element("span", { class: "count" }, home === undefined ? "moving…" : String(total));
  return element("li", {}, element("a", { href: `#${room}`, class: state, "aria-current": here }, `${room} `, count));
}

function line({ author: from, text }: ChatMessage, state?: string): HTMLElement {
  return element("li", { class: state }, element("b", {}, from), ` ${text}`);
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

function byId<Type extends HTMLElement>(id: string): Type {
  return document.getElementById(id) as Type;
}

import { once } from "node:events";
import type { AddressInfo } from "node:net";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import * as encoding from "lib0/encoding";
import { expect, it, onTestFinished, vi } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { WebsocketProvider } from "y-websocket";
import * as Y from "yjs";
import { exampleModule } from "./support/example-module.ts";
import { MESSAGE_BYTES, simulatedNodes } from "./support/simulated-nodes.ts";

const { shareDocuments } = (await import(exampleModule("../examples/yjs/README", "class SharedDocument"))) as {
  readonly shareDocuments: (
    system: ClusterSystem,
    store: object,
    onError: (error: Error) => void,
  ) => (socket: WebSocket, name: string) => void;
};

class SharedDocument extends DistributedActor.with("change", "announce", "messages") {
  change(): void {}
  announce(_connection: string, _update: Uint8Array): void {}
  async *messages(_connection: string): AsyncGenerator<Uint8Array> {}
}

/** Three processes. `owner` has the document "minutes". */
async function deploy() {
  const nodes = simulatedNodes(onTestFinished);
  const { store } = nodes.world;
  const changes = (key: string): { value: string }[] =>
    Object.values(JSON.parse(store.read({ collection: "simulated/document", key })?.state ?? "{}").values ?? {});
  const stored = async (name = "minutes") => {
    const doc = new Y.Doc();
    for (const { value } of changes(name)) Y.applyUpdate(doc, Buffer.from(value, "base64"));
    return doc.getText().toString();
  };
  const errors: unknown[] = [];
  const start = async () => {
    const system = await nodes.start();
    const connect = shareDocuments(system, nodes.world.storeOf(system), ({ cause }) => errors.push(cause));
    const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
    server.on("connection", (socket, { url = "/" }) => connect(socket, url.slice(1)));
    onTestFinished(() => server.close());
    await Promise.all([once(server, "listening"), system.cluster.joined()]);
    return { system, url: `ws://127.0.0.1:${(server.address() as AddressInfo).port}` };
  };
  const servers = await Promise.all([start(), start(), start()]);
  await nodes.pass(2_000);
  const documents = entities(servers[0].system).proxy("document", SharedDocument);
  const owns = ({ system }: { system: ClusterSystem }) => String(system.cluster.self) === documents.ownerOf("minutes");
  const [owner, left, right] = servers.toSorted((a, b) => Number(owns(b)) - Number(owns(a))) as typeof servers;
  return { ...nodes, start, store, changes, stored, errors, documents, owner, left, right };
}

function edit({ url }: { url: string }, name = "minutes") {
  const doc = new Y.Doc();
  // With a BroadcastChannel, the editors of this process would not need the server.
  const provider = new WebsocketProvider(url, name, doc, { disableBc: true, maxBackoffTime: 50 });
  const closeCodes: number[] = [];
  provider.on("closed", ({ code }) => closeCodes.push(code));
  const leave = () => {
    provider.destroy();
    doc.destroy();
  };
  onTestFinished(leave);
  const write = (text: string) => doc.getText().insert(doc.getText().length, text);
  return { provider, closeCodes, leave, write, text: () => doc.getText().toString() };
}

async function allSee(editors: readonly { text(): string }[], text: string): Promise<void> {
  for (const editor of editors) await expect.poll(editor.text).toBe(text);
}

it("y-websocket clients of different processes share text and cursors, and a cursor goes with its connection", async () => {
  const { left, right, stored, errors } = await deploy();
  const ada = edit(left);
  ada.write("a"); // before it is connected
  ada.provider.awareness.setLocalState({ name: "Ada" });
  await expect.poll(() => stored()).toBe("a");
  const bob = edit(right);
  await expect.poll(() => bob.provider.synced).toBe(true);
  bob.write("b");
  await allSee([ada, bob], "ab");
  const adaAtBob = () => bob.provider.awareness.getStates().get(ada.provider.doc.clientID);
  await expect.poll(adaAtBob).toEqual({ name: "Ada" });

  ada.provider.shouldConnect = false;
  ada.provider.ws?.close(); // as when a tab closes: the client does not remove its cursor
  await expect.poll(adaAtBob, { timeout: 20_000 }).toBeUndefined(); // clients forget a cursor after 30 s
  expect(errors).toEqual([]);
});

it("the changes of a browser that leaves while the document loads are stored", async () => {
  const { left, store, stored, errors } = await deploy();
  store.stall();
  const ada = edit(left);
  void once(ada.provider.ws as unknown as WebSocket, "close").then(() => store.recover());
  await vi.waitUntil(() => ada.provider.wsconnected && store.requests.claim > 0, { interval: 1 });
  ada.write("a");
  ada.leave();
  await expect.poll(() => stored()).toBe("a");
  expect(errors).toEqual([]);
});

it("no change is lost and nothing is reported when a document moves to a process that joins, and when that leaves", async () => {
  const { left, right, start, pass, documents, stored, errors } = await deploy();
  const names = Array.from({ length: 4 }, (_, at) => `minutes-${at}`);
  const pairs = names.map((name) => [edit(left, name), edit(right, name)] as const);
  const allWrite = async (letter: string, text: string) => {
    for (const [writer] of pairs) writer.write(letter);
    await allSee(pairs.flat(), text);
  };
  await allWrite("a", "a");
  const joined = [await start()];
  await allWrite("b", "ab");
  await pass(2_000);
  const owners = () => names.map((name) => documents.ownerOf(name));
  while (!joined.some(({ system }) => owners().includes(String(system.cluster.self)))) {
    joined.push(await start());
    await pass(2_000);
  }
  await allWrite("c", "abc");
  await Promise.all([...joined.map(({ system }) => system.shutdown()), allWrite("d", "abcd")]);
  await allWrite("e", "abcde");
  for (const name of names) expect(await stored(name)).toBe("abcde");
  expect(errors).toEqual([]);
});

it("a change that was sent to a process that crashed is stored by the next one, and the crash is reported", async () => {
  const { world, owner, left, right, stored, errors } = await deploy();
  const editors = [edit(left), edit(right)] as const;
  editors[0].write("a");
  await allSee(editors, "a");
  world.kill(owner.system);
  editors[1].write("b");
  await allSee(editors, "ab");
  expect(await stored()).toBe("ab");
  expect(errors).toContainEqual(expect.objectContaining({ code: "NODE_DOWN" }));
});

it("a change that the database refuses is reported, and is stored when its browser sends it again", async () => {
  const { left, right, store, stored, errors } = await deploy();
  const editors = [edit(left), edit(right)] as const;
  await expect.poll(() => editors.every(({ provider }) => provider.synced)).toBe(true);
  store.fail();
  editors[0].write("a");
  await expect.poll(() => errors).toContainEqual(expect.objectContaining({ code: "NOT_CONFIRMED" }));
  expect(editors[1].text()).toBe("");
  store.recover();
  await allSee(editors, "a");
  expect(await stored()).toBe("a");
});

it("the stored changes of a document are merged, and the next process loads all of them", async () => {
  const { world, owner, left, right, changes, stored } = await deploy();
  const author = edit(left);
  await expect.poll(() => author.provider.synced).toBe(true);
  const text = "0123456789".repeat(13);
  for (const digit of text) author.write(digit);
  await expect.poll(() => stored()).toBe(text);
  expect(changes("minutes").length).toBeLessThan(100);
  author.leave();
  world.kill(owner.system);
  await allSee([edit(right)], text);
});

it("a malformed message or name closes its connection and is reported, and the document still loads", async () => {
  const { owner, left, right, errors } = await deploy();
  const author = edit(left);
  author.write("hello");
  await allSee([edit(right)], "hello");
  const closeCodeAfter = async (message: string | number[], name = "minutes") => {
    const socket = new WebSocket(`${right.url}/${name}`);
    socket.on("open", () => socket.send(typeof message === "string" ? message : Uint8Array.from(message)));
    return (await once(socket, "close"))[0];
  };
  const messages = [
    "hello",
    [],
    [9],
    [0, 2],
    [0, 2, 200, 1],
    [0, 2, 3, 1, 1, 1],
    [0, 0, 1, 5],
    [1, 5, 1, 7, 1, 1, 123],
  ];
  for (const message of messages) expect(await closeCodeAfter(message)).toBe(4400);
  for (const name of ["", "n".repeat(2_000)]) expect(await closeCodeAfter([0, 0, 1, 0], name)).toBe(4400);
  expect(errors).toHaveLength(messages.length + 2);

  // This change is well-formed, but follows a character of its own client that does not exist.
  const impossible = [1, 1, 7, 0, 132, 7, 9, 1, 120, 0];
  expect([1011, 1012]).toContain(await closeCodeAfter([0, 2, impossible.length, ...impossible]));
  await expect.poll(() => errors.length).toBe(messages.length + 3);

  await owner.system.shutdown();
  author.write("!");
  await allSee([edit(right)], "hello!");
});

it("a large document opens, and one above the size of a message fails for the browser and in the log", async () => {
  const { left, right, stored, errors } = await deploy();
  const author = edit(left);
  const paste = "x".repeat(Math.round(MESSAGE_BYTES * 0.6));
  author.write(paste);
  const reader = edit(right);
  await expect.poll(() => reader.text().length).toBe(paste.length);
  author.write(paste);
  await expect.poll(() => reader.text().length).toBe(2 * paste.length);

  const late = edit(right);
  await expect.poll(() => late.closeCodes).toEqual([4413]);
  author.write(paste + paste);
  await expect.poll(() => author.closeCodes).toEqual([4413]);
  expect(errors).toMatchObject([{ code: "TOO_LARGE" }, { code: "TOO_LARGE" }]);
  expect((await stored()).length).toBe(2 * paste.length);
});

/** An awareness update that gives each of these clients the same state. */
function cursors(first: number, count: number, state: object): Uint8Array {
  return encoding.encode((encoder) => {
    encoding.writeVarUint(encoder, count);
    for (let client = first; client < first + count; client++) {
      for (const number of [client, 1]) encoding.writeVarUint(encoder, number);
      encoding.writeVarString(encoder, JSON.stringify(state));
    }
  });
}

/** Sends messages of one kind over a new connection. @returns a function that gives the code with which it was closed */
function sendRaw({ url }: { url: string }, kind: number[], payloads: Uint8Array[]): () => number | undefined {
  const socket = new WebSocket(`${url}/minutes`);
  onTestFinished(() => socket.terminate());
  let closeCode: number | undefined;
  socket.on("close", (code) => (closeCode = code));
  socket.on("open", () => {
    for (const payload of payloads) {
      const bytes = encoding.encode((encoder) => encoding.writeVarUint8Array(encoder, payload));
      socket.send(Buffer.concat([Uint8Array.from(kind), bytes]));
    }
  });
  return () => closeCode;
}

it.each([
  ["a large cursor", [cursors(1, 1, { name: "x".repeat(5_000) })], [4400]],
  ["too many cursors at once", [cursors(1, 1_001, {})], [4400]],
  ["too many cursors in turn", [cursors(1, 600, {}), cursors(601, 600, {})], [1012]],
])("a connection that announces %s is closed", async (_, updates, codes) => {
  const { left } = await deploy();
  await expect.poll(sendRaw(left, [1], updates)).toBeOneOf(codes);
});

it("changes that wait for a change which never comes do not pile up in the document", async () => {
  const { left, right } = await deploy();
  const doc = new Y.Doc();
  const updates: Uint8Array[] = [];
  doc.on("update", (update: Uint8Array) => updates.push(update));
  for (let count = 0; count < 4; count++) doc.getText().insert(0, "x".repeat(400_000));
  await expect.poll(sendRaw(left, [0, 2], updates.slice(1))).toBeOneOf([1011, 1012]);
  edit(left).write("a");
  await allSee([edit(right)], "a");
});

it("a document takes 100 connections, and tells the next one to try again later", async () => {
  const { left } = await deploy();
  const sockets = Array.from({ length: 100 }, () => new WebSocket(`${left.url}/minutes`));
  onTestFinished(() => {
    for (const socket of sockets) socket.terminate();
  });
  await Promise.all(sockets.map((socket) => once(socket, "message")));
  await expect.poll(sendRaw(left, [], [])).toBe(1013);
});

it("a document ends the stream of a reader that falls behind", async () => {
  const { documents, pass } = await deploy();
  const document = documents.get("minutes");
  const count = 500;
  let read = 0;
  for await (const _ of document.messages("slow")) {
    if (++read === 1) {
      const state = { name: "x".repeat(4_000) };
      await Promise.all(Array.from({ length: count }, (_, at) => document.announce("fast", cursors(at, 1, state))));
    }
    if (read <= 3) await pass(11_000);
    if (read === count) break;
  }
  expect(read).toBeLessThan(count);
});

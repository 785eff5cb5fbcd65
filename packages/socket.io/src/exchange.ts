import type { ActorServices } from "@rollcall/cluster/extension";
import type { ClusterResponse } from "socket.io-adapter";
import { MessageType } from "socket.io-adapter";
import { unescaped } from "./escape.js";
import type { Answer, EmitMessage, Escaped, Message } from "./message.js";
import { packMessage, partsOf, sizeUpTo } from "./parts.js";
import { Requests } from "./requests.js";
import { ServerNodes } from "./server-nodes.js";

const TOPIC = "socket.io";
/** Maximum size of a part of a message, in bytes. */
const PART_BYTES = 256 * 1024;

/** One namespace of one Socket.IO server of this node. */
export interface LocalServer {
  readonly id: string;
  emitted(from: string, message: EmitMessage): void;
  asked(from: string, message: Extract<Message, { kind: "do" }>["message"]): void;
  /** @returns what another server needs to restore the session, if it was here */
  surrendered(pid: string, offset: string): unknown;
}

const exchanges = new WeakMap<ActorServices, Exchange>();

/** Connects the Socket.IO servers of this node with those of other nodes, and with each other. */
export class Exchange {
  readonly requests: Requests;
  /** Reports that a callback of the program has failed. */
  readonly onError: (error: unknown) => void;
  readonly #services: ActorServices;
  readonly #send: (to: string, message: Message) => boolean;
  readonly #partBytes: number;
  readonly #servers = new Map<string, Set<LocalServer>>();
  readonly #nodes: ServerNodes;
  #unsent = 0;
  #emitted = 0;
  readonly #emitterId: string;

  /** The only exchange of a node. */
  static of(services: ActorServices): Exchange {
    const exchange = exchanges.get(services) ?? new Exchange(services);
    exchanges.set(services, exchange);
    return exchange;
  }

  private constructor(services: ActorServices) {
    this.#services = services;
    const { clock, logger, random, settings } = services.node;
    this.#emitterId = random().toString(36).slice(2);
    this.#partBytes = Math.min(PART_BYTES, Math.floor(settings.maxMessageBytes / 2));
    this.onError = (err) => logger.warn({ err }, "a listener or an acknowledgement of Socket.IO has failed");
    this.requests = new Requests(clock, this.onError);
    this.#send = services.connect(TOPIC, {
      receive: (from, message) => this.#receive(from, Object(message)),
      connected: (node) => this.#nodes.connected(node),
      gone: (node) => this.#nodes.lose(node),
    });
    this.#nodes = new ServerNodes({
      services,
      post: (to, message) => this.#post(to, message),
      hasServers: () => this.#servers.size > 0,
      onLost: (node) => this.requests.gone(node),
    });
    services.explainWith("socket.io", () => ({
      nodes: this.#nodes.known,
      namespaces: [...this.#servers.keys()],
      requests: this.requests.size,
      unsent: this.#unsent,
    }));
  }

  /** Finds the servers of other nodes, for an emitter. */
  start(): void {
    this.#nodes.start();
  }

  /** The identity of an emitter's next event, for connection state recovery. Clients see it. */
  nextOffset(): string {
    return `${this.#emitterId}.${++this.#emitted}`;
  }

  add(nsp: string, server: LocalServer): void {
    const isFirst = this.#servers.size === 0;
    const servers = this.#servers.get(nsp) ?? new Set();
    this.#servers.set(nsp, servers.add(server));
    if (isFirst) this.#nodes.announce();
  }

  remove(nsp: string, server: LocalServer): void {
    const servers = this.#servers.get(nsp);
    if (servers?.delete(server) !== true) return;
    if (servers.size === 0) this.#servers.delete(nsp);
    const { self } = this.#services.node;
    this.requests.closed(self.id, server.id);
    for (const node of this.#nodes.receivers) {
      this.#post(node, this.#servers.size === 0 ? { kind: "bye" } : { kind: "closed", server: server.id });
    }
  }

  /**
   * The nodes that get a message: this one is among them if it has another server of the namespace. A server that has
   * closed still sends, because its `disconnect` handlers run later.
   */
  nodesFor(nsp: string, from: LocalServer | undefined): string[] {
    const servers = this.#servers.get(nsp);
    const nodes = this.#nodes.receivers;
    const own = from !== undefined && servers?.has(from) === true ? 1 : 0;
    if ((servers?.size ?? 0) > own) nodes.push(this.#services.node.self.id);
    return nodes;
  }

  /**
   * Sends a message to all other servers of the namespace.
   *
   * @param from undefined for an emitter
   * @throws ActorError `NOT_SENDABLE`
   */
  publish(from: LocalServer | undefined, message: Extract<Message, { readonly nsp: string }>): void {
    const nodes = this.nodesFor(message.nsp, from);
    if (nodes.length === 0) return;
    const messages = this.#divided(message);
    for (const node of nodes) {
      if (node === this.#services.node.self.id) this.#loop(from, message);
      else for (const part of messages) this.#post(node, part);
    }
  }

  answer(to: string, server: string, response: Answer): void {
    const { self } = this.#services.node;
    if (to === self.id) this.#answered(self.id, server, response);
    else for (const part of this.#divided({ kind: "answer", server, response })) this.#post(to, part);
  }

  /** Packs what is large or unusual. */
  #divided(message: Message): readonly Message[] {
    if (sizeUpTo(this.#partBytes, message, this.#services.node.settings.maxDepth) <= this.#partBytes) return [message];
    const parts = partsOf(packMessage(this.#services, message), this.#partBytes);
    // Nodes accept parts only between the greeting and the farewell of the sender.
    return this.#servers.size > 0 ? parts : [{ kind: "hello", isKnown: true }, ...parts, { kind: "bye" }];
  }

  #post(to: string, message: Message): void {
    if (!this.#send(to, message)) this.#unsent++;
  }

  /** Passes a copy to the other servers of this node, after the caller's turn. */
  #loop(from: LocalServer | undefined, message: Message): void {
    const copy = this.#unpack(packMessage(this.#services, message));
    queueMicrotask(() => this.#receive(this.#services.node.self.id, copy, from));
  }

  #unpack(packed: Uint8Array): Message {
    const message = this.#services.unpack(packed) as Message & Escaped;
    return message.isEscaped ? (unescaped(message) as Message) : message;
  }

  #receive(from: string, message: Message, except?: LocalServer): void {
    switch (message.kind) {
      case "hello":
        this.#nodes.greeted(from, message.isKnown);
        return;
      case "bye":
        this.#nodes.lose(from);
        return;
      case "part": {
        const packed = this.#nodes.assemblyOf(from)?.add(message);
        if (packed !== undefined) this.#receive(from, this.#unpack(packed));
        return;
      }
      case "serving":
        this.requests.serving(message.request, from, message.servers);
        return;
      case "answer":
        this.#answered(from, message.server, message.response);
        return;
      case "closed":
        this.requests.closed(from, message.server);
        return;
      case "emit":
        this.#serve(from, message, message.request, except, (server) => server.emitted(from, message));
        return;
      case "do": {
        const { data } = message.message as { readonly data?: { readonly requestId?: string } };
        this.#serve(from, message, data?.requestId, except, (server) => server.asked(from, message.message));
        return;
      }
      case "restore": {
        const { offset, pid, request } = message;
        this.#serve(from, message, request, except, (server) => {
          const data = { requestId: request, packet: server.surrendered(pid, offset) };
          this.answer(from, server.id, { type: MessageType.SERVER_SIDE_EMIT_RESPONSE, data } as Answer);
        });
      }
    }
  }

  /** Lets the servers of a namespace handle a message. If it is a request, tells the other node first which ones do. */
  #serve(
    from: string,
    { nsp }: { readonly nsp: string },
    request: string | undefined,
    except: LocalServer | undefined,
    handle: (server: LocalServer) => void,
  ): void {
    const servers = [...(this.#servers.get(nsp) ?? [])].filter((server) => server !== except);
    if (request !== undefined) {
      const ids = servers.map(({ id }) => id);
      if (from === this.#services.node.self.id) this.requests.serving(request, from, ids);
      else this.#post(from, { kind: "serving", request, servers: ids });
    }
    for (const server of servers) {
      try {
        handle(server);
      } catch (error) {
        this.onError(error);
      }
    }
  }

  #answered(from: string, server: string, response: Answer): void {
    const { data, type } = response as ClusterResponse;
    if (type === MessageType.BROADCAST_CLIENT_COUNT)
      this.requests.expect(data.requestId, from, server, data.clientCount);
    else if (type === MessageType.FETCH_SOCKETS_RESPONSE)
      this.requests.answer(data.requestId, from, server, data.sockets);
    else this.requests.answer(data.requestId, from, server, data.packet);
  }
}

import { ActorError, type ExtensionContext, type ExtensionPeer } from "@rollcall/cluster/extension";
import { type ActorServices, list, text } from "@rollcall/cluster/internal";
import { DeadlineTimer, Queue } from "@rollcall/core/internal";
import { checkTopicName } from "./topic-options.js";

/** Maximum number of requests that wait for a server. */
const MAX_WAITING = 10_000;

/** What a client asks a server to do in its place. */
export type RelayRequest = readonly [
  action: "publish" | "confirm" | "release",
  name: string,
  keepsLast?: boolean,
  value?: unknown,
];

interface Waiting {
  readonly request: RelayRequest;
  readonly signal: AbortSignal | undefined;
  readonly until: number;
  readonly resolve: (nodes: number) => void;
  readonly reject: (error: unknown) => void;
}

/** @throws Error if the value is not a valid request */
export function readRelayRequest(wire: unknown): Required<RelayRequest> {
  const [action, name, keepsLast, value] = list(wire);
  if (action !== "publish" && action !== "confirm" && action !== "release") throw new Error("the request is unknown");
  // A name from another process is input, and must not reach Rollcall's own topics.
  checkTopicName(text(name));
  return [action, text(name), keepsLast === true, value];
}

/**
 * Publishes the messages of a client through one server. So they reach other clients, a last value outlives the client,
 * and no subscriber waits for a client or sees a gap when it exits. A server responds with the number of nodes, or with
 * null if it is leaving.
 */
export class Relay {
  readonly #context: ExtensionContext;
  readonly #node: ActorServices["node"];
  readonly #waiting = new Queue<Waiting>();
  /** Requests that a leaving server has returned. They are older than those that wait. */
  readonly #returned = new Queue<Waiting>();
  readonly #inFlight = new Set<Promise<void>>();
  readonly #leaving = new WeakSet<ExtensionPeer>();
  readonly #timer: DeadlineTimer;
  #server: ExtensionPeer | undefined;
  #isStopped = false;

  constructor(context: ExtensionContext, { node }: ActorServices) {
    this.#context = context;
    this.#node = node;
    this.#timer = new DeadlineTimer(context.clock, () => this.review());
  }

  /** @returns the number of nodes with subscribers */
  send(request: RelayRequest, signal?: AbortSignal): Promise<number> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.length >= MAX_WAITING) {
        throw new ActorError("CONGESTED", `${MAX_WAITING} messages of this client wait for a server.`);
      }
      const until = this.#context.clock.now() + this.#node.settings.callTimeoutMs;
      this.#waiting.push({ request, signal, until, resolve, reject });
      this.review();
    });
  }

  /** Must be called when the peers or the cluster have changed. */
  review(): void {
    const server = this.#choose();
    for (const queue of [this.#returned, this.#waiting]) {
      while (queue.length > 0) {
        const first = queue.at(0);
        if (this.#isStopped || first.until <= this.#context.clock.now()) first.reject(this.#unsent(first.request));
        else if (server !== undefined) this.#ask(server, first);
        else break;
        queue.shift();
      }
      if (queue.length > 0) this.#timer.ringBy(queue.at(0).until);
    }
  }

  /** Resolves when the server has responded to the requests that it was sent. */
  async settled(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.stop();
    this.review();
  }

  #choose(): ExtensionPeer | undefined {
    const { peers, random } = this.#context;
    const isUsable = (peer: ExtensionPeer) => {
      const { reachability, status } = this.#node.member(peer.node.id) ?? {};
      return peers.has(peer) && !this.#leaving.has(peer) && status === "up" && reachability === "reachable";
    };
    if (this.#server !== undefined && isUsable(this.#server)) return this.#server;
    // Later messages must not overtake those that the former server may return.
    if (this.#inFlight.size > 0) return undefined;
    const usable = [...peers].filter(isUsable);
    this.#server = usable[Math.floor(random() * usable.length)];
    return this.#server;
  }

  #ask(server: ExtensionPeer, waiting: Waiting): void {
    const { reject, request, resolve, signal } = waiting;
    const responded = (nodes: unknown) => {
      if (typeof nodes === "number") return resolve(nodes);
      this.#leaving.add(server);
      this.#returned.push(waiting);
    };
    const asked: Promise<void> = this.#context
      .request(server, request, { signal })
      .then(responded, reject)
      .then(() => {
        this.#inFlight.delete(asked);
        this.review();
      });
    this.#inFlight.add(asked);
  }

  #unsent([, name]: RelayRequest): ActorError {
    const what = `A message on ${name} was not published`;
    if (this.#isStopped) return new ActorError("SHUT_DOWN", `${what}: the system has shut down.`);
    const { code, message } = this.#node.situation();
    const why = "a client publishes through a server, and no reachable server uses topics. Call topic() on the servers";
    return new ActorError("TIMED_OUT", `${what}: ${code === "UP" ? why : message}.`);
  }
}

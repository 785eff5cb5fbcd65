import { type Clock, callSafely, describeThrown, detached, type Random } from "@rollcall/core";
import { type Logger, limitWait, type UniqueNode } from "@rollcall/membership";
import { ActorError, Refusal } from "../../actor-error.js";
import { Unreadable } from "../../wire/incoming.js";
import type { ActorServices } from "../actor-services.js";
import type { ExtensionContext, ExtensionListeners, ExtensionPeer, RequestOptions } from "./extension-context.js";
import { ExtensionMembers } from "./extension-members.js";

/** A message is `[value]`, a request `[value, number]`, and a response `[value, number, error]` with a text or null. */
type Envelope = readonly [value: unknown, number?: number, error?: string | null];

interface OpenRequest {
  readonly peer: ExtensionPeer;
  readonly resolve: (response: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** One extension on one node. Its functions need no `this`, so that `start` can destructure the context. */
export class RunningExtension implements ExtensionContext {
  readonly self: UniqueNode;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly peers = new Set<ExtensionPeer>();
  readonly #name: string;
  readonly #services: ActorServices;
  readonly #members: ExtensionMembers;
  readonly #listeners: ExtensionListeners = {};
  readonly #requests = new Map<number, OpenRequest>();
  #lastRequest = 0;
  #isStopped = false;

  constructor(services: ActorServices, name: string, version: number) {
    ({ clock: this.clock, logger: this.logger, random: this.random, self: this.self } = services.node);
    this.#name = name;
    this.#services = services;
    this.#members = new ExtensionMembers(services, version, {
      peer: (peer) => {
        this.peers.add(peer);
        this.#call("peer", () => this.#listeners.peer?.(peer));
      },
      message: (envelope, peer) => this.#receive(envelope as Envelope | Unreadable, peer),
      gone: (peer, unconfirmed) => {
        this.peers.delete(peer);
        for (const request of this.#requests.values()) if (request.peer === peer) request.reject(this.#isGone(peer));
        this.#call("gone", () => this.#listeners.gone?.(peer, unconfirmed));
      },
    });
  }

  /** Tells the other members. Must be called after `start` of the definition. */
  begin(): void {
    const services = this.#services;
    this.#members.connect(`$extension.${this.#name}`);
    services.explainWith(this.#name, () => this.#listeners.explain?.());
    services.onLeave(() => this.#leave());
    services.onStop(() => {
      this.abandon();
      this.#call("stop", () => this.#listeners.stop?.());
    });
  }

  /** Ends all waits and timers. */
  abandon(): void {
    this.#isStopped = true;
    this.#members.stop();
    this.peers.clear();
    for (const { peer, reject } of this.#requests.values()) reject(this.#isGone(peer));
  }

  readonly on = (listeners: ExtensionListeners): void => void Object.assign(this.#listeners, listeners);

  readonly ready = async (): Promise<void> => {
    const { member } = this.#services.node;
    const isSilent = (id: string) => member(id)?.reachability === "reachable";
    const isReady = () =>
      member(this.self.id)?.status === "up" &&
      ![...this.#members.all].some(({ node, standing }) => standing === undefined && isSilent(node.id));
    if (!(await this.#members.waits.holds(isReady, Number.POSITIVE_INFINITY))) throw this.#hasShutDown();
  };

  readonly send = (peer: ExtensionPeer, message: unknown): Promise<boolean> => this.#post(peer, [message]);

  readonly broadcast = (message: unknown): Promise<void> => {
    const members = [...this.#members.all].filter(({ standing }) => standing !== "absent");
    for (const { node, sender } of members) sender.requireSpace(node);
    for (const { sender } of members) sender.add([message]);
    return Promise.all(members.map(({ sender }) => sender.room)).then(() => undefined);
  };

  readonly request = (peer: ExtensionPeer, request: unknown, options: RequestOptions = {}): Promise<unknown> => {
    const { signal, timeoutMs = this.#services.node.settings.callTimeoutMs } = options;
    const number = ++this.#lastRequest;
    let release = () => {};
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (!this.peers.has(peer)) throw this.#isGone(peer);
      void this.#post(peer, [request, number]);
      this.#requests.set(number, { peer, resolve, reject });
      const late = `${this.#name} of ${peer.node} did not respond within ${timeoutMs} ms. It may still handle the request.`;
      const timeOut = () => reject(new ActorError("TIMED_OUT", late));
      release = limitWait(this.clock, timeoutMs, timeOut, signal, () => reject(signal?.reason));
    }).finally(() => {
      release();
      this.#requests.delete(number);
    });
  };

  #post(peer: ExtensionPeer, envelope: Envelope): Promise<boolean> {
    const sender = this.#members.of(peer)?.sender;
    sender?.requireSpace(peer.node);
    sender?.add(envelope);
    return sender?.room ?? Promise.resolve(false);
  }

  #receive(envelope: Envelope | Unreadable, peer: ExtensionPeer): void {
    if (envelope instanceof Unreadable) {
      const details = { extension: this.#name, peer: String(peer.node), why: envelope.why };
      this.logger.error(details, "a message of an extension cannot be decoded, and is lost");
      return;
    }
    const [value, number, error] = envelope;
    if (number === undefined) this.#call("message", () => this.#listeners.message?.(value, peer));
    else if (error === undefined) this.#call("request", () => this.#respond(peer, value, number));
    else if (error === null) this.#requests.get(number)?.resolve(value);
    else {
      const message = `${this.#name} of ${peer.node} failed to respond: ${error}`;
      this.#requests.get(number)?.reject(new ActorError("REMOTE_ERROR", message));
    }
  }

  async #respond(peer: ExtensionPeer, request: unknown, number: number): Promise<void> {
    try {
      if (this.#listeners.request === undefined) throw new Error("it has no listener for requests");
      void this.#post(peer, [await this.#listeners.request(request, peer), number, null]);
    } catch (error) {
      void this.#post(peer, [undefined, number, describeThrown(error)]);
    }
  }

  async #leave(): Promise<void> {
    try {
      await this.#listeners.leave?.();
    } catch (err) {
      this.#failed("leave", err);
    }
    let before = "";
    const isSent = () => {
      const waiting = [...this.#members.all].filter(({ sender }) => sender.unconfirmed > 0);
      const now = String(waiting.map(({ sender }) => sender.next));
      if (now !== before) this.#services.progressed();
      before = now;
      return waiting.length === 0;
    };
    await this.#members.waits.holds(isSent, Number.POSITIVE_INFINITY);
  }

  #call(name: string, listener: () => unknown): void {
    detached(() => callSafely(listener, (err) => this.#failed(name, err)));
  }

  #failed(listener: string, err: unknown): void {
    this.logger.error({ extension: this.#name, listener, err }, "a listener of an extension failed");
  }

  #isGone({ node }: ExtensionPeer): ActorError {
    if (this.#isStopped) return this.#hasShutDown();
    return new Refusal("NODE_DOWN", `${node} has left or is down. It may have handled the request to ${this.#name}.`);
  }

  #hasShutDown(): ActorError {
    return new ActorError("SHUT_DOWN", `The system has shut down, and ${this.#name} with it.`);
  }
}

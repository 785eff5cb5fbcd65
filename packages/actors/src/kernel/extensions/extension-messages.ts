import { disown } from "@rollcall/core/internal";
import type { UniqueNode } from "@rollcall/membership/internal";
import type { ActorRuntimeContext } from "../definition/actor-runtime-context.js";
import type { ExtensionHooks } from "./extension-hooks.js";

/** Handles the messages of one topic. */
export type MessageHandler = (from: UniqueNode, message: unknown) => void;

/** One extension on one node, as the same extension on other nodes sees it. */
export interface ExtensionPort {
  /** Handles a message of a member. Messages of one node arrive in order and at most once. */
  readonly receive: (from: string, message: unknown) => void;
  /** A connection to the node was opened or replaced. */
  readonly connected?: (nodeId: string) => void;
  /** The node has left or is down. Its last messages have been received. Called again when it is removed. */
  readonly gone?: (nodeId: string) => void;
  /** The session of a client has ended. `connected` and `gone` are not called for clients. */
  readonly clientGone?: (nodeId: string) => void;
  /** A message was not handled, because the node does not use the extension. It may begin to use it later. */
  readonly absent?: (nodeId: string) => void;
}

/** Tells the sender of a message that this node does not use the extension. The message is the topic. */
const ABSENT_TOPIC = "$absent";

interface Sender {
  readonly node: ActorRuntimeContext;
  send(to: UniqueNode, topic: string, message: unknown): boolean;
}

/** Passes the messages of other nodes to the extensions of this node, by topic. */
export class ExtensionMessages {
  /** Number of messages that could not be decoded. */
  undecodable = 0;
  readonly #sender: Sender;
  readonly #hooks: ExtensionHooks;
  readonly #topics = new Map<string, MessageHandler>();
  readonly #ports: ExtensionPort[] = [];
  readonly #absent = new Map<unknown, ExtensionPort>();

  constructor(sender: Sender, hooks: ExtensionHooks) {
    this.#sender = sender;
    this.#hooks = hooks;
  }

  onMessage(topic: string, handler: MessageHandler): () => void {
    this.#topics.set(topic, handler);
    return () => {
      if (this.#topics.get(topic) === handler) this.#topics.delete(topic);
    };
  }

  connect(topic: string, port: ExtensionPort): (to: string, message: unknown) => boolean {
    const { member, standing } = this.#sender.node;
    this.#ports.push(port);
    this.#absent.set(topic, port);
    this.onMessage(topic, ({ id }, message) => {
      // The last messages of a member can be read after it is down. Its channel closes before `gone` is called.
      return standing(id) === "unknown" ? undefined : port.receive(id, message);
    });
    return (to, message) => {
      const node = member(to)?.node ?? this.#sender.node.client(to);
      return node !== undefined && this.#sender.send(node, topic, message);
    };
  }

  /** Passes a message of another node to its handler. */
  received(from: UniqueNode, topic: string, message: unknown): void {
    const handler = this.#topics.get(topic);
    if (topic === ABSENT_TOPIC) this.#hooks.call("absent", () => this.#absent.get(message)?.absent?.(from.id));
    else if (handler === undefined && topic.startsWith("$")) this.#sender.send(from, ABSENT_TOPIC, topic);
    try {
      disown(handler?.(from, message), (err) => this.#hooks.failed("onMessage", err));
    } catch (err) {
      this.undecodable++;
      this.#sender.node.logger.warn({ peer: from.toString(), topic, err }, "cannot handle a message of another node");
    }
  }

  /** Tells all ports what has happened to a node. */
  tell(event: "connected" | "gone" | "clientGone", nodeId: string): void {
    for (const port of this.#ports) this.#hooks.call(event, () => port[event]?.(nodeId));
  }
}

import { type ActorRef, DistributedActor } from "@rollcall/cluster/actors";
import type { EntityHooks } from "@rollcall/entities";
import type { ReportBody } from "../messages.js";
import type { ChatMessage, RoomState } from "../page/chat-state.js";

/** Number of messages that a room keeps, and that pages show. */
const SHOWN = 100;

/** Gets the new state of a room after each change. Each process has one. */
export class Follower extends DistributedActor.with("show") {
  readonly #show: (state: RoomState) => void;

  constructor(show: (state: RoomState) => void) {
    super();
    this.#show = show;
  }

  show(state: RoomState): void {
    this.#show(state);
  }
}

/** What a room needs of its process. */
export interface RoomHome {
  readonly process: string;
  readonly report: (report: ReportBody) => void;
}

/** What a room keeps in the store. */
type History = Pick<RoomState, "messages" | "total">;

/** A chat room: an entity, so it lives in one process at a time. Its messages are in the store. */
export class Room extends DistributedActor.with("say", "follow") implements EntityHooks<ActorRef<Follower>[]> {
  readonly #name: string;
  readonly #home: RoomHome;
  readonly #followers = new Map<string, ActorRef<Follower>>();

  constructor(name: string, home: RoomHome) {
    super();
    this.#name = name;
    this.#home = home;
  }

  /**
   * The response and the calls to the followers wait until the message is on the disk.
   *
   * @returns the number of messages that the room has ever received
   */
  say(message: ChatMessage): number {
    const { messages, total } = this.#state;
    const history: History = { messages: [...messages, message].slice(-SHOWN), total: total + 1 };
    this.context.storage.set("history", history);
    for (const [id, follower] of this.#followers) {
      follower.show(this.#state).catch(() => this.#followers.delete(id));
    }
    return history.total;
  }

  /** The followers are no copy of the storage. */
  protected override onWritesUndone(): void {}

  follow(follower: ActorRef<Follower>): RoomState {
    this.#followers.set(String(follower), follower);
    return this.#state;
  }

  /** After a planned move, the room also gets its followers. After a crash, they ask again. */
  onActivate(handedOver: ActorRef<Follower>[] | undefined): void {
    for (const follower of handedOver ?? []) this.#followers.set(String(follower), follower);
    const { room, total } = this.#state;
    const source = handedOver !== undefined ? "handover" : total > 0 ? "file" : "new";
    this.#home.report({ event: "opened", room, messages: total, source });
  }

  onPassivate(): ActorRef<Follower>[] {
    this.#home.report({ event: "closed", room: this.#name, messages: this.#state.total });
    return [...this.#followers.values()];
  }

  get #state(): RoomState {
    const { messages = [], total = 0 } = this.context.storage.get<History>("history") ?? {};
    return { room: this.#name, home: this.#home.process, total, messages };
  }
}

import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterSystem } from "@rollcall/cluster";
import type { EntityRefs } from "@rollcall/entities";
import { ROOMS, type RoomState } from "../page/chat-state.js";
import { Follower, type Room } from "./room.js";

/** How often each room is asked, in milliseconds. A room that was in a process that crashed has lost its followers. */
const FOLLOW_MS = 500;
/** A room that has not answered for this long is shown as moving, in milliseconds. */
const MOVING_MS = 150;

/** The rooms as this process shows them to its visitors, wherever they live. */
export class RoomViews {
  readonly #states = new Map<string, RoomState>();

  get states(): RoomState[] {
    return ROOMS.map((room) => this.#stateOf(room));
  }

  /** Follows the rooms until the signal aborts. */
  follow(system: ClusterSystem, rooms: EntityRefs<Room>, signal: AbortSignal): void {
    const follower = system.spawn(Follower, (state) => this.#show(state));
    const followOne = async (room: string) => {
      while (!signal.aborted) {
        const moving = setTimeout(() => this.#show({ ...this.#stateOf(room), home: undefined }), MOVING_MS);
        // A failed call is repeated below.
        const state = await rooms
          .get(room)
          .follow(follower)
          .catch(() => undefined);
        clearTimeout(moving);
        if (state !== undefined) this.#show(state);
        await sleep(FOLLOW_MS, undefined, { signal }).catch(() => {});
      }
    };
    for (const room of ROOMS) void followOne(room);
  }

  #stateOf(room: string): RoomState {
    return this.#states.get(room) ?? { room, total: 0, messages: [] };
  }

  #show(state: RoomState): void {
    // A response can arrive after a later message.
    if (state.total >= this.#stateOf(state.room).total) this.#states.set(state.room, state);
  }
}

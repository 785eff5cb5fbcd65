import { setTimeout as pause } from "node:timers/promises";
import { type DurableStorage, followList, type StoredList } from "@rollcall/cluster/actors";
import type { Refund } from "./refund.js";

/** Readers get the last tokens of an answer in this time. A longer pause would delay each move of a shard. */
const READ_MS = 500;

/** What readers see. `begin` and `failed` take back the text of an answer that has not ended. */
export type ChatEvent =
  | { readonly type: "begin" | "end" | "approved" | "deleted" }
  | { readonly type: "stopped" | "failed"; readonly text?: string }
  | { readonly type: "question" | "text" | "result"; readonly text: string }
  | { readonly type: "approval"; readonly id: string; readonly input: Refund };

type Entry = [position: number, event: ChatEvent];

/**
 * The events of a chat, in two lists. `events` has the latest events, with an entry for each token. `history` has the
 * earlier events under their old positions. There, an answer is one `text` event at the position of its last token.
 */
export class Transcript {
  readonly #storage: DurableStorage;
  readonly #events: StoredList<ChatEvent>;
  readonly #history: StoredList<Entry>;

  constructor(storage: DurableStorage) {
    this.#storage = storage;
    this.#events = storage.list("events");
    this.#history = storage.list("history");
  }

  get isCompact(): boolean {
    return this.#events.length <= 1;
  }

  append(event: ChatEvent): void {
    this.#events.append(event);
  }

  delete(): void {
    // Unlike delete(), trim(0) keeps counting, so a reader with an old position gets the next event.
    this.#events.trim(0);
    this.#history.trim(0);
    this.#events.append({ type: "deleted" });
  }

  /** Moves the events to the history, except the last event and an answer that has not ended. */
  async compact(signal: AbortSignal): Promise<void> {
    const { end } = this.#events;
    await this.#storage.flush();
    await pause(READ_MS, undefined, { signal });
    let previous: Entry | undefined;
    let text: string | undefined;
    for await (const [position, event] of this.#events.entries()) {
      signal.throwIfAborted();
      if (position >= end) return;
      if (event.type === "begin") text = "";
      else if (event.type === "text") text += event.text;
      else {
        // These writes commit together, so each event is in one list after a crash.
        if (previous) this.#history.append(previous);
        if (event.type === "failed") text &&= "";
        if (text !== undefined) this.#history.append([position - 1, { type: "text", text }]);
        this.#events.trim(this.#events.end - position);
        previous = [position, event];
        text = undefined;
      }
    }
  }

  /** Ends or throws if a compaction overtakes the reader. The reader then calls again with its position. */
  async *follow(from: number): AsyncGenerator<Entry> {
    let next = from;
    for await (const [position, event] of next < this.#events.start ? this.#history : []) {
      if (position < next) continue;
      // The reader may have a part of this answer. `begin` takes that part back.
      if (event.type === "text") yield [next - 1, { type: "begin" }];
      yield [position, event];
      next = position + 1;
    }
    for await (const [position, event] of followList(this.#events, next)) {
      // followList skips the entries that were trimmed before it began.
      if (position > next && next < this.#events.start && event.type !== "deleted") return;
      yield [position, event];
      next = position + 1;
    }
  }
}

import { DistributedActor, followList, hasTask, startTask, stopTask, type TaskRun } from "@rollcall/cluster/actors";
import { type ChatEvent, type Model, toMessages } from "./model.js";

export const chatWith = (model: Model) =>
  class Chat extends DistributedActor.with("ask", "stop", "events") {
    get #events() {
      return this.context.storage.list<ChatEvent>("events");
    }

    ask(text: string): boolean {
      if (hasTask(this.context.storage, "answer")) return false;
      this.#events.append({ role: "user", text });
      startTask(this.context.storage, "answer");
      return true;
    }

    stop(note: string): void {
      if (stopTask(this.context.storage, "answer")) this.#events.append({ role: "end", text: note });
    }

    async *events(from: number) {
      yield* followList(this.#events, from);
    }

    async onTask(_name: string, { attempt, signal }: TaskRun): Promise<void> {
      if (attempt > 5) return this.stop("The model has failed. Please ask again.");
      for await (const text of model(toMessages(await this.#events.slice(-10_000)), signal)) {
        signal.throwIfAborted();
        this.#events.append({ role: "assistant", text });
      }
      if (!signal.aborted) this.stop("");
    }
  };

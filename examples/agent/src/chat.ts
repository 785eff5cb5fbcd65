import { randomUUID } from "node:crypto";
import { DistributedActor, hasTask, replaceEntry, startTask, stopTask, type TaskRun } from "@rollcall/cluster/actors";
import type { ModelMessage } from "ai";
import { streamAnswer } from "./model.js";
import { type Refund, refund } from "./refund.js";
import { type ChatEvent, Transcript } from "./transcript.js";

const MAX_MESSAGES = 100;
const OMITTED: ModelMessage = { role: "user", content: "(This question was too long, and is left out.)" };

interface ToolCall {
  /** Names the approval, and is the idempotency key. The ids that a model makes need not be unique. */
  readonly id: string;
  readonly toolCallId: string;
  readonly input: Refund;
}

export class Chat extends DistributedActor.with("ask", "decide", "stop", "delete", { queries: ["events"] }) {
  get #transcript() {
    return new Transcript(this.context.storage);
  }

  /** What the model sees: only complete messages. */
  get #messages() {
    return this.context.storage.list<ModelMessage>("messages");
  }

  /** The tool calls that have no result yet. The user decides on the first one. */
  get #calls() {
    return this.context.storage.get<ToolCall[]>("calls") ?? [];
  }

  ask(text: string): boolean {
    if (hasTask(this.context.storage, "answer") || this.#calls.length > 0) return false;
    this.#messages.append({ role: "user", content: text });
    this.#transcript.append({ type: "question", text });
    startTask(this.context.storage, "answer");
    return true;
  }

  decide(id: string, isApproved: boolean): boolean {
    if (this.#calls[0]?.id !== id || hasTask(this.context.storage, "refund")) return false;
    if (isApproved) {
      this.#transcript.append({ type: "approved" });
      startTask(this.context.storage, "refund");
    } else this.#finishCall("The refund was denied.");
    return true;
  }

  stop(): void {
    if (hasTask(this.context.storage, "answer")) this.#endAnswer({ type: "stopped" });
  }

  delete(): boolean {
    if (hasTask(this.context.storage, "refund")) return false;
    stopTask(this.context.storage, "answer");
    stopTask(this.context.storage, "compact");
    this.context.storage.delete("calls");
    this.#messages.delete();
    this.#transcript.delete();
    return true;
  }

  async *events(from: number) {
    yield* this.#transcript.follow(from);
  }

  onStart(): void {
    const { storage } = this.context;
    const isPlanned = hasTask(storage, "answer") || hasTask(storage, "compact");
    if (!isPlanned && !this.#transcript.isCompact) startTask(storage, "compact");
  }

  onTask(name: string, { signal }: TaskRun): Promise<void> {
    if (name === "compact") return this.#transcript.compact(signal);
    return name === "refund" ? this.#refund(signal) : this.#answer(signal);
  }

  onTaskFailed(name: string): void {
    if (name === "refund") this.#finishCall("The refund was not confirmed. Check the order before you try again.");
    else if (name === "answer") this.#endAnswer({ type: "failed" });
  }

  #endAnswer(event: ChatEvent): void {
    stopTask(this.context.storage, "answer");
    this.#transcript.append(event);
    startTask(this.context.storage, "compact");
  }

  async #answer(signal: AbortSignal): Promise<void> {
    const latest = await this.#messages.slice(-MAX_MESSAGES);
    signal.throwIfAborted();
    this.#transcript.append({ type: "begin" });
    const answer = await streamAnswer(latest, signal, (text) => this.#transcript.append({ type: "text", text }));
    signal.throwIfAborted();
    if (answer === "long question") {
      // Otherwise this question would push all earlier turns out of the context.
      if (latest.at(-1)?.role === "user") replaceEntry(this.#messages, this.#messages.end - 1, OMITTED);
      return this.#endAnswer({
        type: "failed",
        text: "This is too long for the model. Please ask a shorter question.",
      });
    }
    if (answer === "long answer")
      return this.#endAnswer({ type: "failed", text: "The answer is too long to store. Please ask for less." });
    const { calls, isCutOff, messages, seen } = answer;
    // These writes commit together with the task's deletion, so a crash cannot repeat a complete answer.
    this.#messages.trim(seen);
    this.#messages.append(...messages);
    this.#endAnswer(
      isCutOff ? { type: "stopped", text: "The answer was cut off at the model's limit." } : { type: "end" },
    );
    this.#askApproval(calls.map(({ toolCallId, input }) => ({ id: randomUUID(), toolCallId, input })));
  }

  async #refund(signal: AbortSignal): Promise<void> {
    const [{ id, input }] = this.#calls;
    const result = await refund(input, id, signal);
    stopTask(this.context.storage, "refund");
    this.#finishCall(result);
  }

  #finishCall(text: string): void {
    const [{ toolCallId }, ...others] = this.#calls;
    this.#messages.append({
      role: "tool",
      content: [{ type: "tool-result", toolCallId, toolName: "refund", output: { type: "text", value: text } }],
    });
    this.#transcript.append({ type: "result", text });
    this.#askApproval(others);
    if (others.length === 0) startTask(this.context.storage, "answer");
  }

  #askApproval(calls: ToolCall[]): void {
    this.context.storage.set("calls", calls);
    if (calls.length > 0) this.#transcript.append({ type: "approval", id: calls[0].id, input: calls[0].input });
  }
}

import { setTimeout } from "node:timers/promises";

export interface Message {
  readonly role: "user" | "assistant";
  readonly text: string;
}

/** Streams the answer to a conversation. After a crash, the last message is the beginning of that answer. */
export type Model = (messages: readonly Message[], signal: AbortSignal) => AsyncIterable<string>;

/** An entry of a conversation: a question, a token, or a note that ends the answer. */
export type ChatEvent = Message | { readonly role: "end"; readonly text: string };

/** Joins the tokens of each answer. */
export function toMessages(events: readonly ChatEvent[]): Message[] {
  const messages: Message[] = [];
  for (const { role, text } of events) {
    const before = role === "assistant" && messages.at(-1)?.role === role ? messages.pop()?.text : "";
    if (role !== "end") messages.push({ role, text: before + text });
  }
  return messages;
}

/** A model that needs no network. It counts slowly, up to the number in the question. */
export const countingModel: Model = async function* (messages, signal) {
  const question = messages.findLast(({ role }) => role === "user");
  const last = Math.min(Number(question?.text.match(/\d+/)?.[0] ?? 100), 1_000);
  const begun = messages.at(-1) === question ? "" : (messages.at(-1)?.text ?? "");
  for (let number = begun.split(" ").length; number <= last; number++) {
    yield await setTimeout(100, `${number} `, { signal });
  }
};

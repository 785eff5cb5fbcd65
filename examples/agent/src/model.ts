import { createOpenAICompatible } from "@ai-sdk/openai-compatible";
import { APICallError, type ModelMessage, streamText } from "ai";
import { mockModel } from "./mock-model.js";
import { refundTool } from "./refund.js";

/** An entry of a list can have 1 MiB, and a character takes up to three bytes. */
const MAX_ANSWER_LENGTH = 300_000;
/** Servers share no code for a prompt that exceeds the context. These words are those of OpenAI, llama.cpp and Anthropic. */
const EXCEEDS_CONTEXT = /context.(length|size|limit)|prompt is too long/i;

const { MODEL_URL, MODEL = "", MODEL_KEY } = process.env;
if (MODEL_URL && !MODEL) throw new Error("Set MODEL to the name of a model that MODEL_URL serves.");
const provider = MODEL_URL && createOpenAICompatible({ name: "model", baseURL: MODEL_URL, apiKey: MODEL_KEY });

/**
 * Asks the model. While the model refuses the length of the prompt, the older half of the turns is left out.
 *
 * @returns the answer, and in `seen` the number of messages that the model has accepted; or what is too long
 */
export async function streamAnswer(latest: ModelMessage[], signal: AbortSignal, onText: (text: string) => void) {
  // Models refuse the result of a tool without its call.
  let prompt = latest.slice(latest.findIndex(({ role }) => role !== "tool"));
  for (;;) {
    try {
      return await request(prompt, signal, onText);
    } catch (error) {
      if (
        !(APICallError.isInstance(error) && error.statusCode === 400 && EXCEEDS_CONTEXT.test(`${error.responseBody}`))
      )
        throw error;
      const turns = prompt.flatMap(({ role }, at) => (role === "user" && at > 0 ? at : []));
      if (turns.length === 0) return "long question";
      prompt = prompt.slice(turns[Math.floor((turns.length - 1) / 2)]);
    }
  }
}

/** Makes one request to the model. Rejects if the answer breaks off. */
async function request(prompt: ModelMessage[], signal: AbortSignal, onText: (text: string) => void) {
  const result = streamText({
    model: provider ? provider(MODEL) : mockModel(),
    messages: prompt,
    tools: { refund: refundTool },
    abortSignal: signal,
    timeout: 120_000, // a task has no time limit of its own
    maxRetries: 0, // the task is repeated instead
    onError: () => {}, // the loop throws the error. By default, the SDK prints it with the whole conversation
  });
  let length = 0;
  for await (const part of result.stream) {
    signal.throwIfAborted();
    if (part.type === "text-delta" || part.type === "reasoning-delta") length += part.text.length;
    if (length > MAX_ANSWER_LENGTH) return "long answer";
    if (part.type === "text-delta") onText(part.text);
    if (part.type === "abort") throw new Error("The model has timed out.");
    if (part.type === "error" || part.type === "tool-error") throw part.error;
  }
  return {
    seen: prompt.length,
    messages: await result.responseMessages,
    calls: await result.staticToolCalls,
    isCutOff: (await result.finishReason) === "length",
  };
}

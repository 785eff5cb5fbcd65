import { randomUUID } from "node:crypto";
import { APICallError, simulateReadableStream } from "ai";
import { MockLanguageModelV4 } from "ai/test";

const CONTEXT_BYTES = 10_000;

const usage = {
  inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
  outputTokens: { total: 0, text: 0, reasoning: 0 },
};

function* reply(question: string | undefined) {
  const number = question?.match(/\d{1,9}/)?.[0] ?? "100";
  if (question?.match(/refund/i)) {
    const input = JSON.stringify({ order: number });
    yield { type: "tool-call", toolCallId: randomUUID(), toolName: "refund", input } as const;
    yield { type: "finish", finishReason: { unified: "tool-calls", raw: undefined }, usage } as const;
    return;
  }
  const count = Array.from({ length: Math.min(Number(number), 1_000) }, (_, at) => `${at + 1} `);
  yield { type: "text-start", id: "text" } as const;
  for (const delta of question ? count : ["Anything else?"]) yield { type: "text-delta", id: "text", delta } as const;
  yield { type: "text-end", id: "text" } as const;
  yield { type: "finish", finishReason: { unified: "stop", raw: undefined }, usage } as const;
}

/** The status and the code are those of OpenAI. */
function refusal(): APICallError {
  const error = { code: "context_length_exceeded", message: `The mock model reads ${CONTEXT_BYTES} bytes at most.` };
  const responseBody = JSON.stringify({ error });
  return new APICallError({ message: error.message, statusCode: 400, responseBody, url: "", requestBodyValues: {} });
}

/** A model that needs no network. It refunds the order in the question, or counts slowly up to its number. */
export const mockModel = () =>
  new MockLanguageModelV4({
    async doStream({ prompt }) {
      if (Buffer.byteLength(JSON.stringify(prompt)) > CONTEXT_BYTES) throw refusal();
      const last = prompt.at(-1);
      const question = last?.role === "user" ? last.content.find((part) => part.type === "text")?.text : undefined;
      return { stream: simulateReadableStream({ chunks: [...reply(question)], chunkDelayInMs: 100 }) };
    },
  });

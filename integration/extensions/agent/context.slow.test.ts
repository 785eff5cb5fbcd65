import { describe, expect, it } from "vitest";
import { startChat } from "./support/reader.ts";
import type { Completion } from "./support/services.ts";

const CONTEXT_BYTES = 6_000;

/** Each server responds with the status 400 and such an `error`. The messages are cut down to their telling words. */
const REFUSALS = {
  // https://github.com/himanushi/chat-code/issues/17
  OpenAI: {
    type: "invalid_request_error",
    param: "messages",
    code: "context_length_exceeded",
    message: "maximum context length",
  },
  // https://github.com/sojohnnysaid/project-guide/issues/2
  Anthropic: { type: "invalid_request_error", message: "prompt is too long" },
  // https://github.com/ggml-org/llama.cpp/issues/19774
  "llama.cpp": { type: "exceed_context_size_error", code: 400, message: "exceeds the available context size" },
};

async function startSmallModel(reply: (completion: Completion) => unknown, refusal: object = REFUSALS.OpenAI) {
  const accepted: string[][] = [];
  const refused: string[][] = [];
  const chat = await startChat((completion) => {
    const prompt = completion.body.messages.map(({ content }) => content);
    const fits = Buffer.byteLength(prompt.join("")) <= CONTEXT_BYTES;
    (fits ? accepted : refused).push(prompt);
    return fits ? reply(completion) : completion.refuse(refusal);
  });
  return { ...chat, accepted, refused };
}

const questionOf = ({ body }: Completion) => body.messages.at(-1)?.content;
const TOO_LONG = { type: "failed", text: expect.stringContaining("too long") };

describe("the agent with a small context", { timeout: 300_000 }, () => {
  it.each(Object.entries(REFUSALS))("goes on with its latest turns when %s refuses a chat", async (_, refusal) => {
    const answer = "答".repeat(200);
    const { accepted, ask, refused } = await startSmallModel((model) => model.say(answer).end(), refusal);
    for (let turn = 0; turn < 30; turn++) expect(await ask(`${turn}?`)).toEqual({ type: "end" });
    expect(accepted.at(-1)?.slice(-5)).toEqual(["27?", answer, "28?", answer, "29?"]);
    expect(accepted.map(([first]) => first)).not.toContain(answer);
    expect(refused.length).toBeLessThan(6);
  });

  it("reports a question that exceeds the context, and still knows the turns before it", async () => {
    const { accepted, ask } = await startSmallModel((model) => model.say("Yes").end());
    await ask("First");
    expect(await ask("問".repeat(3_000))).toEqual(TOO_LONG);
    expect(await ask("Next")).toEqual({ type: "end" });
    expect(accepted.at(-1)).toEqual(["First", "Yes", expect.any(String), "Next"]);
  });

  it("reports answers that exceed the context or an entry of the store, and goes on", async () => {
    const long = "答".repeat(3_000);
    const { ask, post, user } = await startSmallModel((model) => {
      if (questionOf(model) === "Cut") return model.say(long).cutOff();
      if (questionOf(model) === "Refund") return model.say(long).end("7");
      if (questionOf(model) === "Huge") for (let part = 0; part < 200; part++) model.say(long);
      model.say("Yes").end();
    });
    expect(await ask("Cut")).toEqual({ type: "stopped", text: expect.stringContaining("cut off") });
    expect(user.shown[1]).toBe(long);
    expect(await ask("Next")).toEqual({ type: "end" });

    expect(await ask("Huge")).toEqual(TOO_LONG);
    expect(await ask("Next")).toEqual({ type: "end" });

    await ask("Refund");
    await post("approve", (await user.readUntil("approval")).events.at(-1)?.id);
    expect((await user.readUntil(["end", "failed"])).events.at(-1)).toEqual(TOO_LONG);
    expect(await ask("Next")).toEqual({ type: "end" });
  });
});

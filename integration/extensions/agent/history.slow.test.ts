/** Prints the figures in examples/agent/README.md. */
import { DatabaseSync } from "node:sqlite";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { describe, expect, it } from "vitest";
import { until } from "../../harness/until.ts";
import { newDatabase } from "./support/agent.ts";
import { type Reader, startChat } from "./support/reader.ts";
import type { Completion } from "./support/services.ts";

/** An answer of 2 kB. */
const TOKENS = Array.from({ length: 500 }, (_, at) => `${at}`.padEnd(4));
const ANSWER = TOKENS.join("");
const transcript = (turns: number) => Array.from({ length: turns }, (_, at) => [`${at}?`, ANSWER]).flat();

function answer(completion: Completion): void {
  for (const token of TOKENS) completion.say(token);
  completion.end();
}

/** The bytes of all values in all tables. */
function storedBytes(path: string): number {
  using database = new DatabaseSync(path, { readOnly: true });
  return database
    .prepare("SELECT name FROM sqlite_schema WHERE type = 'table'")
    .all()
    .flatMap(({ name }) => database.prepare(`SELECT * FROM "${name}"`).all().flatMap(Object.values))
    .reduce((sum, value) => sum + (value instanceof Uint8Array ? value.length : Buffer.byteLength(`${value}`)), 0);
}

/** Stores a chat that has an event for each token, and no history. */
async function storeUncompacted(path: string, turns: number): Promise<void> {
  class Chat extends DistributedActor.with("add") {
    add(text: string): void {
      const { storage } = this.context;
      const tokens = TOKENS.map((token) => ({ type: "text", text: token }));
      storage.list("events").append({ type: "question", text }, { type: "begin" }, ...tokens, { type: "end" });
      storage.list("messages").append({ role: "user", content: text }, { role: "assistant", content: ANSWER });
    }
  }
  await using system = await ClusterSystem.start("agent", (settings) => {
    settings.backend = sqliteBackend({ path });
    settings.node.port = 0;
  });
  const chats = entities(system).host("chat", { actor: Chat, store: true });
  await system.cluster.joined();
  for (let turn = 0; turn < turns; turn++) await chats.get("one").add(`${turn}?`);
}

/** Waits until an opening replays the first answer as one event. */
const compacted = (newReader: () => Reader, text: string) =>
  expect.poll(async () => (await newReader().readUntil("text")).shown[1], { timeout: 20_000 }).toBe(text);

describe("the agent's history", { timeout: 300_000 }, () => {
  it("stores and replays 200 kB of answers at about the cost of their text", async () => {
    const path = newDatabase();
    const { ask, newReader, user } = await startChat(answer, path);
    for (let turn = 0; turn < 100; turn++) await ask(`${turn}?`);
    expect(user.shown).toEqual(transcript(100));
    const replayed = async () => (await newReader().readUntil("end", 100)).events.length;
    await expect.poll(replayed, { timeout: 20_000 }).toBe(400);
    // The model's last 100 messages are a second copy of half of the text.
    await expect.poll(() => storedBytes(path)).toBeLessThan(350_000);
    process.stdout.write(`events: ${await replayed()}, stored bytes: ${storedBytes(path)}\n`);
    expect((await newReader().readUntil("end", 100)).shown).toEqual(transcript(100));
  });

  it("shows each text once to readers that return to any position of a compacted chat", async () => {
    const completions: Completion[] = [];
    const next = async () => {
      await until(() => completions.length > 0, "the example asks the model");
      return completions.shift() as Completion;
    };
    const { newReader, post, user } = await startChat((completion) => completions.push(completion));
    const readers: Reader[] = [];
    /** Leaves a new reader behind at the next event. Each reader has seen what the user has seen. */
    const step = async (...types: string[]) => {
      for (const type of types) {
        const reader = newReader();
        await user.readUntil(type);
        readers.push(await reader.readUntil(type, user.events.filter((event) => event.type === type).length));
      }
    };
    await post("ask", "数えて");
    const broken = (await next()).say("Taken ").say("back");
    await step("question", "begin", "text", "text");
    broken.response.destroy();
    const second = (await next()).say("一、").say("𠮷、").say("三");
    await step("begin", "text", "text", "text");
    second.end();
    await user.readUntil("end");
    await post("ask", "More");
    (await next()).say("Half ").say("an");
    // The first answer may be compacted by now, so these readers count the texts of the second one alone.
    for (const count of [1, 2]) {
      const reader = await newReader().readUntil("question", 2);
      readers.push(await reader.readUntil("text", count));
    }
    await post("stop");

    await compacted(newReader, "一、𠮷、三");
    for (const reader of [...readers, newReader()])
      expect((await reader.readUntil("stopped")).shown).toEqual(["数えて", "一、𠮷、三", "More", "Half an", "stopped"]);
  });

  it("loses no answer that is compacted while a slow reader is still in the history", async () => {
    // 18 MB exceed the buffers between the chat and the reader.
    const long = "長".repeat(100_000);
    const { ask, newReader } = await startChat((completion) => {
      const question = completion.body.messages.at(-1)?.content;
      if (completion.body.messages.length > 1) completion.refuse({ code: "context_length_exceeded", message: "" });
      else if (question === "Last") answer(completion);
      else completion.say(long).say("。").end();
    });
    for (let turn = 0; turn < 60; turn++) await ask("More");
    const replayed = async (turns: number) => (await newReader().readUntil("end", turns)).events.length;
    await expect.poll(() => replayed(60)).toBe(240);
    const slow = newReader();
    slow.onOpen = async () => {
      slow.onOpen = async () => {};
      await ask("Last");
      await expect.poll(() => replayed(61)).toBe(244);
      await ask("More");
    };
    expect((await slow.readUntil("end", 61)).shown.slice(120)).toEqual(["Last", ANSWER]);
  });

  it("forgets the history of a deleted chat, also for a reader that returns after the next answer", async () => {
    const { ask, newReader, post } = await startChat(answer);
    await ask("Secret");
    await compacted(newReader, ANSWER);
    const away = await newReader().readUntil("text");
    await post("delete");
    expect((await newReader().readUntil("deleted")).events).toEqual([{ type: "deleted" }]);
    await ask("Hello");
    await compacted(newReader, ANSWER);
    expect((await away.readUntil("end")).shown).toEqual(["Hello", ANSWER]);
  });

  it("compacts a chat that has 2 MB of tokens while a reader opens it, and goes on", async () => {
    const path = newDatabase();
    await storeUncompacted(path, 1_000);
    const prompts: Completion[] = [];
    const { newReader, post } = await startChat((completion) => {
      prompts.push(completion);
      answer(completion);
    }, path);
    const away = await newReader().readUntil("text", 700);
    const opening = await newReader().readUntil("end", 1_000);
    expect(opening.shown).toEqual(transcript(1_000));
    await compacted(newReader, ANSWER);
    await expect.poll(async () => (await newReader().readUntil("end", 1_000)).events.length).toBe(4_000);
    expect(opening.events.filter(({ type }) => type === "deleted")).toEqual([]);

    await post("ask", "1000?");
    expect((await away.readUntil("end", 1_000)).shown).toEqual(transcript(1_001));
    expect(prompts[0]?.body.messages.slice(-3).map(({ content }) => content)).toEqual(["999?", ANSWER, "1000?"]);
    await expect.poll(() => storedBytes(path)).toBeLessThan(2_500_000);
  });
});

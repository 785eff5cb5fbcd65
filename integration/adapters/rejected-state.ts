import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Backend } from "@rollcall/core/backend";
import { entities } from "@rollcall/entities";
import { expect } from "vitest";

class Note extends DistributedActor.with("write", "read") {
  write(text: string): void {
    this.context.storage.set("text", text);
  }

  read(): string | undefined {
    return this.context.storage.get<string>("text");
  }
}

/**
 * Lets twenty actors of a node write at once, so that they share commits. The database rejects one of the states.
 *
 * @param forbid makes the database reject each state that contains the word
 */
export async function expectOneActorToFail(backend: Backend, forbid: (word: string) => Promise<unknown>) {
  await using system = await ClusterSystem.start("notes", (settings) => {
    Object.assign(settings, { backend, logger: quietLogger });
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
  });
  const notes = entities(system).host("note", { actor: Note, store: true });
  await system.cluster.joined();
  const texts = Array.from({ length: 20 }, (_, at) => (at === 12 ? "forbidden" : `text ${at}`));
  await Promise.all(texts.map((key) => notes.get(key).write("first")));
  await forbid("forbidden");

  const outcomes = await Promise.allSettled(texts.map((key) => notes.get(key).write(key)));

  expect(texts.filter((_, at) => outcomes[at]?.status === "rejected")).toEqual(["forbidden"]);
  expect(await Promise.all(texts.map((key) => notes.get(key).read()))).toEqual(texts.with(12, "first"));
}

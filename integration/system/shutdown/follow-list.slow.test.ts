import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, followList } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { expect, it, onTestFinished } from "vitest";
import { shutdownOf } from "./support.ts";

class Room extends DistributedActor.with("say", "events") {
  say(text: string): void {
    this.context.storage.list("events").append(text);
  }

  async *events() {
    yield* followList(this.context.storage.list<string>("events"));
  }
}

it("a client follows a list through a restart of the only server, whose shutdown cuts nothing", async () => {
  const folder = mkdtempSync(join(tmpdir(), "follow-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  async function start(isClient: boolean) {
    const system = await ClusterSystem.start("chat", (settings) => {
      settings.node.host = "127.0.0.1";
      settings.node.port = 0;
      settings.backend = sqliteBackend({ path: join(folder, "chat.db") });
      settings.client = isClient;
    });
    onTestFinished(async () => void (await system.shutdown()));
    return system;
  }
  const roomOn = (system: ClusterSystem) => entities(system).host("room", { actor: Room, store: true }).get("a");
  const server = await start(false);
  await roomOn(server).say("before");
  const stream = entities(await start(true))
    .proxy("room", Room)
    .get("a")
    .events();
  expect((await stream.next()).value).toEqual([0, "before"]);
  const next = stream.next();
  // A shutdown that waited for the stream would outlast the test.
  const report = await shutdownOf(server, { graceMs: 3_600_000 }).stop();
  expect(report).toMatchObject({ unfinished: [] });
  expect(report).not.toHaveProperty("cutStreams");
  await roomOn(await start(false)).say("after");
  expect((await next).value).toEqual([1, "after"]);
  await stream.return?.();
});

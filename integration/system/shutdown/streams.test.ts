/// <reference lib="esnext.array" />
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { node, shutdownOf } from "./support.ts";

class Model extends DistributedActor.with("tokens", "news") {
  async *tokens(): AsyncGenerator<number> {
    for (let token = 0; token < 4; token++) yield await pause(60, token);
  }

  async *news(): AsyncGenerator<string> {
    const aborted = once(this.context.signal, "abort");
    yield "subscribed";
    await aborted;
  }
}

describe.each([
  ["a plain actor", (system: ClusterSystem) => system.spawn(Model)],
  ["an entity", (system: ClusterSystem) => entities(system).host("model", Model).get("a")],
])("a stream of %s", (_, start) => {
  it("can end before its node leaves", async () => {
    const { system } = await node();
    const stream = start(system).tokens();
    await stream.next();
    const stopped = shutdownOf(system).stop();
    expect(await Array.fromAsync(stream)).toEqual([1, 2, 3]);
    expect(await stopped).not.toHaveProperty("cutStreams");
  });

  it("is cut after streamsMs, and counted unless its reader has gone", async () => {
    const { system } = await node();
    const model = start(system);
    const [read, closed] = [model.news(), model.news()];
    await Promise.all([read.next(), closed.next()]);
    await closed.return?.();
    const error = read.next().catch((thrown: unknown) => thrown);
    expect(await shutdownOf(system, { streamsMs: 20 }).stop()).toMatchObject({ cutStreams: 1, unfinished: [] });
    expect(await error).toMatchObject({ code: "ACTOR_STOPPED" });
  });
});

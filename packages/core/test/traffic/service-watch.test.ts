import { describe, expect, it, onTestFinished, vi } from "vitest";
import { filter, merge, type ServiceDiscovery } from "../../src/index.js";
import { ServiceWatch } from "../../src/traffic/internal.js";
import { endpoints } from "../support/consumer.js";
import { scriptedSource } from "../support/scripted-source.js";
import { world } from "../support/world.js";

function watching(discoveryOf: (around: ReturnType<typeof world>) => ServiceDiscovery = ({ a }) => a) {
  const around = world();
  around.a.set(["a:1"]);
  const report = vi.fn();
  const watch = new ServiceWatch(discoveryOf(around), { clock: around.clock, graceMs: 0, timeoutMs: 5_000, report });
  const follow = () => {
    const heard: (string | string[])[] = [];
    const leave = watch.follow(() => {
      const { resolution = expect.fail() } = watch;
      heard.push("ready" in resolution ? endpoints(resolution.ready) : `isListed: ${resolution.isListed}`);
    });
    onTestFinished(leave);
    return { heard, leave };
  };
  return { ...around, follow, report, watch };
}

describe("the clients that follow one service", () => {
  it("share a subscription, which ends with the last of them", async () => {
    const { a, clock, follow, watch } = watching();
    const [first, second] = [follow(), follow()];
    await clock.advance(0);
    first.leave();
    first.leave();
    a.set(["b:1"]);
    await clock.advance(0);
    expect([a.subscribers, first.heard, second.heard]).toEqual([1, [["a:1"]], [["a:1"], ["b:1"]]]);
    second.leave();
    await clock.advance(0);
    expect([a.subscribers, watch.resolution, clock.pending]).toEqual([0, undefined, 0]);
  });

  it("hear only of changes of the ready instances, and of another reason why there is none", async () => {
    const { a, clock, follow } = watching();
    a.outage = new Error("down");
    const { heard } = follow();
    await clock.advance(2_000);
    a.outage = undefined;
    const unready = (host: string) => ({ host, port: 1, metadata: { ready: "false" } });
    for (const listing of [["a:1"], ["a:1", unready("b")], [unready("b")], [unready("c")], []]) {
      a.set(listing);
      await clock.advance(5_000);
    }
    expect(heard).toEqual(["isListed: false", ["a:1"], "isListed: true", "isListed: true"]);
  });

  it("get the listing of an earlier subscription if the registry is down now", async () => {
    const { a, clock, follow } = watching();
    const first = follow();
    await clock.advance(0);
    first.leave();
    await clock.advance(0);
    a.outage = new Error("down");
    const { heard } = follow();
    await clock.advance(0);
    expect(heard).toEqual([["a:1"]]);
  });

  it("do not wait for a silent source if another one has a ready instance", async () => {
    const { clock, follow } = watching(({ a, clock }) => merge([a, scriptedSource({ clock }).discovery], { clock }));
    const { heard } = follow();
    await clock.advance(1_000);
    expect(heard).toEqual([["a:1"]]);
  });

  it("wait for a silent source at any depth until it fails, if no instance is ready", async () => {
    const silent = scriptedSource();
    const { clock, follow } = watching(({ b, options }) => filter(merge([b, silent.discovery], options), () => true));
    const { heard } = follow();
    await clock.advance(2_000);
    expect(heard).toEqual([]);
    silent.current.fail(new Error("down"));
    await clock.advance(0);
    expect(heard).toEqual(["isListed: true"]);
  });
});

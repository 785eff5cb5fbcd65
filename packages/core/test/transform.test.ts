import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { canAnnounce } from "../src/adapter/index.js";
import { type DiscoveryError, filter, inMemoryDiscovery, map, type ServiceInstance } from "../src/index.js";
import { Consumer, endpoints } from "./support/consumer.js";
import { scriptedSource } from "./support/scripted-source.js";

const zoned = (host: string, zone: string): ServiceInstance => ({ host, port: 1, metadata: { zone } });

describe("map", () => {
  it("map() changes lookups and listings and keeps the name", async () => {
    const source = inMemoryDiscovery(["a:1"], { name: "consul(orders)" });
    const discovery = map(source, ({ host }) => ({ host: `${host}.example.org`, port: 7337 }));
    expect(discovery.name).toBe("consul(orders)");
    expect(await discovery.lookup()).toEqual([{ host: "a.example.org", port: 7337 }]);
    const consumer = new Consumer(discovery.subscribe());
    await promisesSettled();
    source.set(["b:1"]);
    await promisesSettled();
    expect(consumer.seen).toEqual([["a.example.org:7337"], ["b.example.org:7337"]]);
    await discovery[Symbol.asyncDispose]();
  });

  it("map() accepts strings, leaves out undefined and removes duplicates", async () => {
    const source = inMemoryDiscovery(["a:1", "a:2", "b:1", "c:1"]);
    const discovery = map(source, ({ host }) => (host === "c" ? undefined : `${host}:9`));
    const problems: DiscoveryError[] = [];
    expect(endpoints(await discovery.lookup({ report: (problem) => problems.push(problem) }))).toEqual(["a:9", "b:9"]);
    expect(problems).toEqual([]);
  });

  it("map() lists only changes that remain after the function", async () => {
    const source = inMemoryDiscovery([zoned("a", "1")]);
    const consumer = new Consumer(map(source, ({ host }) => `${host}:1`).subscribe());
    await promisesSettled();
    source.set([zoned("a", "2")]);
    await promisesSettled();
    expect(consumer.seen).toEqual([["a:1"]]);
    await source[Symbol.asyncDispose]();
  });

  it("an instance is left out and reported if the function throws", async () => {
    const source = inMemoryDiscovery(["a:1", zoned("b", "1")]);
    const problems: DiscoveryError[] = [];
    const discovery = map(source, (instance) => {
      if (!instance.metadata) throw new Error(`${instance.host} has no zone`);
      return instance;
    });
    const report = (problem: DiscoveryError) => problems.push(problem);
    expect(endpoints(await discovery.lookup({ report }))).toEqual(["b:1"]);
    const consumer = new Consumer(discovery.subscribe({ report }));
    await promisesSettled();
    expect(consumer.seen).toEqual([["b:1"]]);
    expect(problems.map(({ code }) => code)).toEqual(["MALFORMED_RECORD", "MALFORMED_RECORD"]);
    expect(problems[0]?.message).toContain("a has no zone");
    await discovery[Symbol.asyncDispose]();
  });

  it("map() opens one session of its source, and fails and ends like it", async () => {
    const source = scriptedSource();
    const consumer = new Consumer(map(source.discovery, (instance) => instance).subscribe());
    await promisesSettled();
    source.current.push(["a:1"]);
    source.current.fail(new Error("lost"));
    await consumer.done;
    expect(consumer).toMatchObject({ seen: [["a:1"]], error: { code: "UNAVAILABLE", message: "scripted: lost" } });
    expect(source.sessions).toHaveLength(1);
  });

  it("the session of the source ends when the consumer leaves", async () => {
    const source = inMemoryDiscovery(["a:1"]);
    for await (const _ of map(source, (instance) => instance).subscribe()) break;
    await promisesSettled();
    expect(source.subscribers).toBe(0);
  });

  it("errors that the source reports are passed on", async () => {
    const source = scriptedSource();
    const problems: string[] = [];
    const discovery = map(source.discovery, (instance) => instance);
    new Consumer(discovery.subscribe({ report: ({ code }) => problems.push(code) }));
    await promisesSettled();
    source.current.push(["?"]);
    await promisesSettled();
    expect(problems).toEqual(["MALFORMED_RECORD"]);
    await discovery[Symbol.asyncDispose]();
  });
});

describe("filter", () => {
  const inZone = (zone: string) => (instance: ServiceInstance) => instance.metadata?.zone === zone;

  it("filter() lists the accepted instances, also an empty listing, and only changes", async () => {
    const source = inMemoryDiscovery([zoned("a", "2")]);
    const consumer = new Consumer(filter(source, inZone("1")).subscribe());
    await promisesSettled();
    source.add(zoned("b", "2"));
    await promisesSettled();
    source.add(zoned("c", "1"));
    await promisesSettled();
    expect(consumer.seen).toEqual([[], ["c:1"]]);
    await source[Symbol.asyncDispose]();
  });

  it("announcements are passed on without a check until they are disposed", async () => {
    const source = inMemoryDiscovery();
    const discovery = filter(source, inZone("1"));
    const announcement = await discovery.announce({ host: "self", port: 1 });
    expect(announcement.instance).toEqual({ host: "self", port: 1 });
    expect(endpoints(source.listing)).toEqual(["self:1"]);
    await discovery[Symbol.asyncDispose]();
    expect(source.listing).toEqual([]);
  });

  it("the result cannot announce if the source cannot", () => {
    expect(canAnnounce(filter(scriptedSource().discovery, () => true))).toBe(false);
  });
});

import { describe, expect, it } from "vitest";
import { readDemoOptions, readRoomsOptions } from "../../src/demo/read-options.js";

describe("readDemoOptions", () => {
  it("fills in the defaults", () => {
    expect(readDemoOptions({})).toEqual({
      nodes: 3,
      discovery: undefined,
      keep: false,
      json: false,
      stepTimeoutMs: 10_000,
    });
  });

  it("returns the given values", () => {
    const url = "http://127.0.0.1:2379";
    const values = { nodes: "5", discovery: "etcd", url, keep: true, json: true, "step-timeout": "2.5" };
    expect(readDemoOptions(values)).toEqual({
      nodes: 5,
      discovery: "etcd",
      url,
      keep: true,
      json: true,
      stepTimeoutMs: 2_500,
    });
  });

  it.each([
    ["consul", "https://consul.internal:8501"],
    ["dns", "dns://127.0.0.1/demo.test"],
    ["etcd", "https://10.0.0.7:2379"],
    ["nats", "nats://localhost"],
  ])("accepts for %s a URL that its adapter supports: %s", (discovery, url) => {
    expect(readDemoOptions({ discovery, url })).toMatchObject({ discovery, url });
  });

  it.each([
    [{ nodes: "1" }, "--nodes must be a whole number from 2 to 24"],
    [{ nodes: "25" }, "--nodes must be a whole number from 2 to 24"],
    [{ nodes: "2.5" }, "--nodes"],
    [{ nodes: "many" }, '"many"'],
    [{ discovery: "carrier-pigeon" }, "--discovery must be one of mdns, file, consul, dns, etcd, kubernetes, nats"],
    [{ url: "http://127.0.0.1:2379" }, "--url works only with --discovery consul, dns, etcd, nats"],
    [{ discovery: "file", url: "http://127.0.0.1:2379" }, "--url works only with --discovery consul, dns, etcd, nats"],
    [
      { discovery: "kubernetes", url: "https://127.0.0.1:6443" },
      "--url does not work with --discovery kubernetes: the",
    ],
    [
      { discovery: "dns", url: "foo" },
      '--url for --discovery dns must be a URL such as dns://127.0.0.1:5353/demo.test, not "foo"',
    ],
    [{ discovery: "dns", url: "dns://127.0.0.1:5353" }, "--url for --discovery dns"],
    [{ discovery: "dns", url: "dns://localhost/demo.test" }, "--url for --discovery dns"],
    [{ discovery: "etcd", url: "nonsense" }, "--url for --discovery etcd must be a URL such as http://127.0.0.1:2379"],
    [{ discovery: "etcd", url: "http://127.0.0.1:2379/v3" }, "--url for --discovery etcd"],
    [{ discovery: "etcd", url: "http://127.0.0.1:99999" }, "--url for --discovery etcd"],
    [{ discovery: "consul", url: "foo" }, "--url for --discovery consul must be a URL such as http://127.0.0.1:8500"],
    [{ discovery: "nats", url: "foo" }, "--url for --discovery nats must be a URL such as nats://127.0.0.1:4222"],
    [{ discovery: "nats", url: "nats://me:secret@127.0.0.1" }, "--url for --discovery nats"],
    [{ "step-timeout": "0" }, "--step-timeout"],
    [{ "step-timeout": "soon" }, '"soon"'],
    [{ pause: "3" }, "--pause works only with rollcall demo rooms"],
  ])("rejects the invalid options %j", (values, why) => {
    expect(() => readDemoOptions(values)).toThrow(
      expect.objectContaining({ name: "UsageError", message: expect.stringContaining(why) }),
    );
  });
});

describe("readRoomsOptions", () => {
  it("fills in the defaults and returns the given values", () => {
    expect(readRoomsOptions({ rooms: "rooms" })).toEqual({ json: false, pauseMs: 15_000, stepTimeoutMs: 10_000 });
    expect(readRoomsOptions({ json: true, pause: "0.5" })).toMatchObject({ json: true, pauseMs: 500 });
  });

  it.each([
    [{ pause: "0" }, "--pause must be a number of seconds above 0"],
    [{ nodes: "5" }, "--nodes does not work with rooms"],
    [{ keep: true }, "--keep does not work with rooms"],
  ])("rejects the invalid options %j", (values, why) => {
    expect(() => readRoomsOptions(values)).toThrow(expect.objectContaining({ message: expect.stringContaining(why) }));
  });
});

import { expect, it } from "vitest";
import { redisDiscovery } from "../src/index.js";
import { recordsOn } from "../src/records.js";

it("an instance whose key has expired leaves the listing, although the set still has its address", async () => {
  const keys = new Map(["a", "b"].map((host) => [`{rollcall:orders}:${host}:1`, JSON.stringify({ host, port: 1 })]));
  const client = {
    on() {},
    duplicate() {},
    publish() {},
    subscribe() {},
    smembers: async () => ["a:1", "b:1"],
    mget: async (wanted: string[]) => wanted.map((key) => keys.get(key) ?? null),
  };
  await using discovery = redisDiscovery({ service: "orders", client });
  expect(await discovery.lookup()).toMatchObject([{ host: "a" }, { host: "b" }]);
  keys.delete("{rollcall:orders}:a:1");
  expect(await discovery.lookup()).toEqual([{ host: "b", port: 1 }]);
});

it.for([
  ["expires is a loss", false, []],
  ["stops is a removal", true, ["a:1:worker-2"]],
] as const)("after the stop of one worker, an address whose other worker %s", async ([, stops, removals]) => {
  const [first, second] = ["a:1:worker-1", "a:1:worker-2"];
  const keys = new Map([first, second].map((member) => [`set:${member}`, JSON.stringify({ host: "a", port: 1 })]));
  const send = async (command: string, wanted: unknown) =>
    command === "MGET"
      ? (wanted as string[]).map((key) => keys.get(key) ?? null)
      : [second, ...(keys.has(`set:${first}`) ? [first] : [])];
  const { lookup } = recordsOn(send, "set", "channel", 15_000);
  await lookup();
  keys.set(`set#withdrawn:${first}`, "1").delete(`set:${first}`);
  await lookup([first]);
  keys.delete(`set:${second}`);
  if (stops) keys.set(`set#withdrawn:${second}`, "1");
  expect([...(await lookup()).keys()]).toEqual(removals);
});

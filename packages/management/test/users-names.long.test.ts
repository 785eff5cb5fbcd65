import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { Registry } from "@prometheus-io/client";
import { DistributedActor, startTask, type TaskRun } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { topic } from "@rollcall/topics";
import { expect, it } from "vitest";
import { about } from "../src/findings/keys.js";
import { WITH_TOKEN } from "./support/ask.js";
import { ManagedCluster } from "./support/world.js";

/** What end users may type. */
const NAMES = [
  "__proto__",
  "constructor",
  "toJSON",
  "Ada  Lovelace ",
  "Ada\u00a0Lovelace",
  "one\r\ntwo",
  `it's "$HOME" \\u0041`,
  "--erase",
  "rtsp://me:hush@camera",
  "https://shop.example/?token=1",
];

class Cart extends DistributedActor.with("fill", "fail") {
  fill(name: string): void {
    this.context.storage.set(name, 1);
    this.context.storage.setAlarm(name, Math.ceil(this.context.now()));
  }

  fail(): never {
    throw new Error("no prices");
  }

  onAlarm(): never {
    this.fail();
  }
}

it.each(NAMES)("the reports of all nodes have the key, alarm and value %j as it is", async (name) => {
  await using world = new ManagedCluster();
  const nodes = await world.form(3);
  const [host, , outsider] = nodes;
  for (const node of nodes) world.manage([node], { metrics: { registry: new Registry() } });
  const carts = entities(host).host("cart", { actor: Cart, store: world.storeOf(host), exposeValues: true });
  await world.clock.settle(Promise.allSettled([carts.get(name).fill(name), carts.get(name).fail()]));
  await world.clock.advance(5_000);

  const query = new URLSearchParams({ type: "cart", key: name, values: "true" });
  for (const node of [host, outsider]) {
    const { report } = await world.ask(node, `/entity?${query}`, { headers: WITH_TOKEN });
    expect(report).toMatchObject({ key: name, alarms: [{ name }] });
    expect(Object.entries(report.values)).toEqual([[name, 1]]);
    expect((await world.ask(node, "/keys")).report.types).toMatchObject([{ failing: [{ key: name }] }]);
    expect(await world.findings(node)).toContainEqual(expect.objectContaining(about("cart", name)));
    expect((await world.ask(node, "/metrics")).status).toBe(200);
  }
});

it.each([...NAMES, "\ud800"])("a topic named %j does not break the reports that other nodes ask for", async (name) => {
  await using world = new ManagedCluster();
  const [a, b] = await world.form(2);
  for (const node of [a, b]) world.manage([node], { metrics: { registry: new Registry() } });
  topic(a, name).subscribe();
  entities(a).host("__proto__", { actor: Cart, store: false });
  await world.clock.advance(5_000);

  const { nodes } = (await world.ask(b, "/nodes")).report;
  const { report } = await world.ask(b, `/explain?node=${a.cluster.self.address}`);
  const { explanation } = nodes.find(({ node }: { node: string }) => node === String(a.cluster.self));
  for (const { actors } of [report, explanation]) {
    const { entities: types, topics } = actors.extensions;
    expect(Object.keys(topics.topics)).toEqual([name === "__proto__" ? '"__proto__"' : name]);
    expect(Object.keys(types)).toEqual(['"__proto__"']);
  }
  expect((await world.ask(a, "/metrics")).status).toBe(200);
});

it.skipIf(process.platform === "win32").each(NAMES)("a shell reads the command for the key %j as that key", (key) => {
  // Browsers copy a no-break space as a space.
  const copied = about("cart", key).command?.replaceAll("\u00a0", " ");
  const printed = execFileSync("sh", ["-c", `rollcall() { printf '%s\\0' "$@"; }; ${copied}`], { encoding: "utf8" });
  const [, , word = "", flag] = printed.split("\0");
  const unescaped = word.replace(/\\u(.{4})/g, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)));
  expect(word).not.toMatch(/^-/);
  expect(flag === "--escaped" ? unescaped : word).toBe(key);
});

it("explain() has the exact key of an overdue alarm and of the oldest task", async () => {
  class Importer extends Cart.with("begin") {
    begin(): void {
      startTask(this.context.storage, "import");
    }

    onTask(_name: string, { signal }: TaskRun): Promise<unknown> {
      return once(signal, "abort");
    }
  }
  await using world = new ManagedCluster();
  const [node] = await world.form(2);
  const key = "user:ada@example.org";
  const importer = entities(node)
    .host("importer", { actor: Importer, store: world.storeOf(node) })
    .get(key);
  await world.clock.settle(Promise.all([importer.begin(), importer.fill("digest")]));
  await world.clock.advance(10_000);
  expect(node.cluster.explain().actors?.storage?.alarms).toMatchObject([
    { overdueKey: key, tasks: { oldestKey: key } },
  ]);
});

it("the read token sees a key without its password, and the token for repairs sees the key as it is", async () => {
  await using world = new ManagedCluster();
  const [a, b] = await world.form(2);
  const readToken = "the-token-that-only-reads";
  for (const node of [a, b]) world.manage([node], { readToken, metrics: { registry: new Registry() } });
  const key = "rtsp://me:hush@camera";
  const cart = entities(a)
    .host("cart", { actor: Cart, store: world.storeOf(a) })
    .get(key);
  await world.clock.settle(Promise.allSettled([cart.fill(key), cart.fail()]));
  await world.clock.advance(5_000);

  for (const path of ["/keys", "/nodes", "/explain", "/metrics"]) {
    const { status, text } = await world.ask(a, path, { headers: { authorization: `Bearer ${readToken}` } });
    expect([status, text]).toEqual([200, expect.not.stringContaining("hush")]);
  }
  expect((await world.ask(b, "/keys", { headers: WITH_TOKEN })).report.types).toMatchObject([{ failing: [{ key }] }]);
});

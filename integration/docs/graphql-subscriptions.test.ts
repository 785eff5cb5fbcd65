import type { ClusterSystem } from "@rollcall/cluster";
import { type ExecutionResult, type GraphQLSchema, graphql, parse, subscribe } from "graphql";
import type { PubSubEngine } from "graphql-subscriptions";
import { expect, it, onTestFinished } from "vitest";
import { exampleModule } from "./support/example-module.ts";
import { MESSAGE_BYTES, simulatedNodes } from "./support/simulated-nodes.ts";

const { ClusterPubSub, rootValue, schema } = (await import(
  exampleModule("recipes/patterns", "class ClusterPubSub")
)) as {
  readonly ClusterPubSub: new (
    system: ClusterSystem,
    options: { onError(error: unknown): void },
  ) => PubSubEngine & { readonly ready: Promise<void> };
  readonly rootValue: (pubsub: PubSubEngine) => object;
  readonly schema: GraphQLSchema;
};

/** Three processes. Each has a client that has subscribed to the chat. */
async function deploy() {
  const nodes = simulatedNodes(onTestFinished);
  const start = async () => {
    const system = await nodes.start();
    const errors: unknown[] = [];
    const pubsub = new ClusterPubSub(system, { onError: (error) => errors.push(error) });
    await pubsub.ready;
    const operation = { schema, rootValue: rootValue(pubsub) };
    const document = parse("subscription { said }");
    const client = (await subscribe({ ...operation, document })) as AsyncGenerator<ExecutionResult>;
    const heard: unknown[] = [];
    const listening = (async () => {
      for await (const { data } of client) heard.push(data?.said);
    })();
    const source = "mutation ($text: String!) { say(text: $text) }";
    const say = (text: string) => graphql({ ...operation, source, variableValues: { text } });
    return { system, pubsub, errors, client, listening, heard, say };
  };
  const servers = await Promise.all([start(), start(), start()]);
  await nodes.pass(2_000);
  return { ...nodes, start, servers };
}

async function allHear(servers: readonly { heard: unknown[] }[], texts: string[]): Promise<void> {
  for (const { heard } of servers) await expect.poll(() => heard).toEqual(texts);
}

it("clients of all nodes get what a mutation on one of them publishes, until they unsubscribe", async () => {
  const { servers } = await deploy();
  expect(await servers[1].say("hello")).toEqual({ data: { say: true } });
  await allHear(servers, ["hello"]);
  await Promise.all(servers.map(({ client }) => client.return(undefined)));
  await Promise.all(servers.map(({ listening }) => listening));
});

it("a listener that throws or rejects is reported, and keeps no event from other listeners", async () => {
  const { servers } = await deploy();
  const [here, there] = servers;
  const [thrown, rejected] = [new Error("thrown"), new Error("rejected")];
  const orders: unknown[] = [];
  const throwing = () => {
    throw thrown;
  };
  for (const listener of [throwing, () => Promise.reject(rejected), (order: unknown) => orders.push(order)]) {
    await there.pubsub.subscribe("order", listener, {});
  }
  await here.pubsub.publish("order", 17);
  await here.pubsub.publish("error", "an event without a listener");
  await here.say("after");
  await allHear(servers, ["after"]);
  expect(orders).toEqual([17]);
  expect(there.errors).toEqual([thrown, rejected]);
});

it("the chat refuses a long message, and passes the next one on", async () => {
  const { servers } = await deploy();
  const [{ say }] = servers;
  expect(String((await say("x".repeat(2_001))).errors)).toContain("at most 2,000 characters");
  await say("hello");
  await allHear(servers, ["hello"]);
});

it("a large payload arrives, and one that cannot be sent fails for its publisher alone", async () => {
  const { servers } = await deploy();
  const [{ pubsub }] = servers;
  const say = (said: string) => pubsub.publish("chat", { said });
  await expect(say("x".repeat(MESSAGE_BYTES + 1))).rejects.toMatchObject({ code: "TOO_LARGE" });
  await expect(pubsub.publish("chat", { said: () => "hello" })).rejects.toMatchObject({ code: "NOT_SENDABLE" });
  const large = "x".repeat(MESSAGE_BYTES / 2);
  await say(large);
  await allHear(servers, [large]);
});

it("clients miss no event and nothing is reported while one process joins and another leaves", async () => {
  const { servers, start, pass } = await deploy();
  const [leaving, ...others] = servers;
  const joined = await start();
  await pass(100);
  await leaving.say("goodbye");
  await leaving.system.shutdown();
  await joined.say("hello");
  await allHear([...others, joined], ["goodbye", "hello"]);
  expect([...servers, joined].flatMap(({ errors }) => errors)).toEqual([]);
});

it("the other processes report a gap when one crashes, and go on delivering", async () => {
  const { servers, world } = await deploy();
  const [crashing, ...others] = servers;
  await crashing.say("before");
  await allHear(others, ["before"]);
  world.kill(crashing.system);
  for (const { errors } of others) await expect.poll(() => String(errors)).toContain("events may be missing");
  await others[0].say("after");
  await allHear(others, ["before", "after"]);
});

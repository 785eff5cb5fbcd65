import { EventEmitter } from "node:events";
import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { Subscriptions } from "../src/subscriptions.js";

/** A client like that of ioredis, whose server confirms a request when the test says so. */
class Client extends EventEmitter {
  readonly status = "ready";
  readonly confirmed = new Set<string>();
  readonly requests: { channels: string[]; resolve(): void; reject(error: Error): void }[] = [];
  isOpen = true;
  publish() {}
  subscribe(channels: string[]) {
    return new Promise<void>((resolve, reject) => void this.requests.push({ channels, resolve, reject }));
  }
  disconnect() {
    this.isOpen = false;
    for (const { reject } of this.requests.splice(0)) reject(new Error("Disconnects client"));
  }
  async confirm(count = Infinity) {
    await setImmediate();
    for (const { channels, resolve } of this.requests.splice(0, count)) {
      for (const channel of channels) this.confirmed.add(channel);
      resolve();
    }
    for (let turn = 0; turn < 3; turn++) await setImmediate();
  }
}

function server() {
  const clients: Client[] = [];
  const subscriptions = new Subscriptions(async () => ({ client: clients[clients.push(new Client()) - 1] as Client }));
  const subscribe = (channel: string) => {
    const heard: unknown[] = [];
    const end = subscriptions.add({
      channel,
      onMessage: (text = "ready") => heard.push(text),
      onError: (error) => heard.push(String(error)),
    });
    return { heard, end };
  };
  const open = () => clients.filter(({ isOpen }) => isOpen);
  const publish = (channel: string, text: string) => {
    for (const client of open()) if (client.confirmed.has(channel)) client.emit("message", channel, text);
  };
  return { clients, open, publish, subscribe };
}

it("a subscription stays on its connection until the next one has confirmed its channel", async () => {
  const { clients, open, publish, subscribe } = server();
  const [steady, ...others] = ["steady", "a", "b"].map(subscribe);
  await clients[0]?.confirm();
  for (const other of others) other.end();
  for (const channel of ["a", "b"]) subscribe(channel);
  await clients[1]?.confirm();
  publish("steady", "during the move");
  await clients[1]?.confirm();
  publish("steady", "after it");
  expect([steady?.heard, open()]).toEqual([["ready", "during the move", "after it"], [clients[1]]]);
});

it("a subscription whose connection is slower than a later one gets no error, and moves when it has begun", async () => {
  const { clients, open, subscribe } = server();
  const both = ["a", "a"].map(subscribe);
  await clients[1]?.confirm();
  await clients[0]?.confirm();
  expect([both.map(({ heard }) => heard), open()]).toEqual([[["ready"], ["ready"]], [clients[1]]]);
});

it("a refused channel fails only its own subscription", async () => {
  const { clients, publish, subscribe } = server();
  const [forbidden, allowed] = ["forbidden", "allowed"].map(subscribe);
  await setImmediate();
  clients[0]?.requests.shift()?.reject(new Error("NOPERM"));
  await clients[0]?.confirm();
  publish("allowed", "change");
  expect([forbidden?.heard, allowed?.heard]).toEqual([["Error: NOPERM"], ["ready", "change"]]);
});

it("a connection is replaced when it has collected many channels of ended subscriptions", async () => {
  const { clients, open, subscribe } = server();
  subscribe("steady");
  for (let at = 0; at < 120; at++) {
    const { end } = subscribe(`preview-${at}`);
    for (const client of [...clients, ...clients]) await client.confirm();
    end();
  }
  expect(open().map(({ confirmed }) => [confirmed.has("steady"), confirmed.size < 50])).toEqual([[true, true]]);
});

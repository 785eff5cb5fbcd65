import { once } from "node:events";
import { Redis } from "ioredis";
import { expect, it, vi } from "vitest";
import { duplicate } from "../../../adapters/redis/src/client.ts";
import { Subscriber } from "../../../adapters/redis/src/subscriber.ts";
import { ask, startServer } from "./deployments.ts";
import { redis } from "./versions.ts";

const { program } = redis;

// `readyHandler` in ioredis's `redis/event_handler.js` subscribes again, and does not handle a rejection.
it.skipIf(!program)("a subscriber of ioredis subscribes again, and can be closed meanwhile", async (test) => {
  const server = await startServer(program as NonNullable<typeof program>, test.onTestFinished, []);
  const own = await duplicate(new Redis({ host: "127.0.0.1", port: server.port, lazyConnect: true }));
  const client = own.client as Redis;
  const [message, lost] = [vi.fn(), vi.fn()];
  const subscriber = new Subscriber(Promise.resolve(own), { message, lost });
  const close = () => subscriber.close();
  test.onTestFinished(close);
  await subscriber.add(["changes"]);

  client.stream.destroy();
  await once(client, "ready");
  await client.ping();
  await Promise.all([once(client, "message"), ask(server, "PUBLISH", "changes", "x")]);
  expect(message.mock.calls).toEqual([["changes"], ["changes", "x"]]);

  client.stream.destroy();
  await once(client, "ready");
  await close();
  client.stream.destroy();
  await vi.waitFor(() => expect(lost).toHaveBeenCalledWith(new Error("Connection is closed.")), 10_000);
});

import { setTimeout as pause } from "node:timers/promises";
import { FaultyProxy } from "../../harness/faulty-proxy.ts";
import { verdicts } from "../lib/verdicts.ts";
import type { Subject } from "./subject.ts";

/** The limit, without heartbeats. */
const MOST_PER_MINUTE = 2;

/** Measures the requests that a node makes to its registry while nothing changes. */
export async function measureRest(subject: Subject, seconds: number): Promise<void> {
  await using server = await subject.registry.start({});
  const cleanups: (() => void | PromiseLike<void>)[] = [];
  const proxy = await FaultyProxy.start(server.port, (act) => cleanups.push(act), {
    counter: subject.registry.counter,
  });
  const discovery = subject.registry.create(subject.options("orders", proxy.port));
  const listings = discovery.subscribe()[Symbol.asyncIterator]();
  await listings.next();
  const instance = { host: "10.77.0.1", port: 7337, id: "node-1" };
  if (discovery.announce) await discovery.announce(instance);
  else await server.put("orders", [instance]);
  await listings.next();
  const count = async () => (await subject.requests?.(server)) ?? proxy.requests;
  const [requests, accepted] = [await count(), proxy.accepted];
  if (requests === 0)
    throw new Error("No requests were counted, although the node has announced itself and subscribed.");
  const change = listings.next();
  // A rejection is reported where `change` is awaited.
  change.catch(() => {});
  await pause(seconds * 1000);
  const perMinute = 60 / seconds;
  const asked = ((await count()) - requests) * perMinute;
  const heartbeats = subject.heartbeatMs === undefined ? 0 : 60_000 / subject.heartbeatMs;
  console.log(`\nAt rest for ${seconds} s, per minute and node`);
  console.log(`  ${asked.toFixed(1)} requests, of which ${heartbeats.toFixed(1)} are heartbeats`);
  console.log(`  ${((proxy.accepted - accepted) * perMinute).toFixed(1)} new connections`);
  // After a long time without changes, the subscriber still has to see the next one.
  await server.put("orders", [{ ...instance, host: "10.77.0.2", id: "node-2" }]);
  await change;
  console.log("  The subscriber saw the next change.");
  verdicts.atMost("requests besides heartbeats", Math.max(0, asked - heartbeats), MOST_PER_MINUTE, " per minute");
  await discovery[Symbol.asyncDispose]();
  for (const act of cleanups) await act();
}

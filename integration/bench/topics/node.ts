/** A publisher or a subscriber, in a child process. */
import { setTimeout as sleep } from "node:timers/promises";
import type { PubSub } from "./candidate.ts";
import { type Published, publishMany, publishSingly, Received } from "./load.ts";

const CANDIDATES = {
  floor: async () => (await import("./candidates/floor.ts")).candidate,
  nats: async () => (await import("./candidates/nats.ts")).candidate,
  redis: async () => (await import("./candidates/redis.ts")).candidate,
  rollcall: async () => (await import("./candidates/rollcall.ts")).candidate,
};

export type CandidateName = keyof typeof CANDIDATES;

const received = new Received();
let pubsub: PubSub;

export const begin = received.begin.bind(received);
export const receiveAll = received.all.bind(received);

/** @returns the address for the other processes */
export async function connect(name: CandidateName, address: string): Promise<string> {
  pubsub = await (await CANDIDATES[name]()).connect(address);
  return pubsub.address;
}

export function subscribe(delayMs: number): Promise<void> {
  return pubsub.subscribe(delayMs === 0 ? received.onMessage : () => sleep(delayMs));
}

export function publish(ms: number, isSingle: boolean): Promise<Published> {
  return (isSingle ? publishSingly : publishMany)(pubsub, ms);
}

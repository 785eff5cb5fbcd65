import { setTimeout as pause } from "node:timers/promises";
import { expect, it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { FaultyProxy } from "../../harness/faulty-proxy.ts";
import { freePort } from "../../harness/ports.ts";
import { allSeeAll, gone } from "./support/cluster.ts";
import { Member } from "./support/member.ts";

/** How long a restarting proxy refuses connections, in milliseconds. */
const RESTART_MS = 500;

/** Starts processes that only reach each other through proxies, one in front of each. */
async function startBehindProxies(size: number, onTestFinished: Cleanup) {
  const members: Member[] = [];
  const proxies: FaultyProxy[] = [];
  while (members.length < size) {
    const bindPort = await freePort();
    const proxy = await FaultyProxy.start(bindPort, onTestFinished);
    const contacts = proxies.map(({ port }) => `127.0.0.1:${port}`);
    proxies.push(proxy);
    members.push(await Member.start({ port: proxy.port, bindPort, contacts }, { onEnd: onTestFinished }));
  }
  await allSeeAll(members);
  return { members, proxies };
}

/**
 * Expects that all members have been up all the time, and that a new node becomes up, which needs the agreement of
 * all.
 */
async function expectNoneGone(members: readonly Member[], onTestFinished: Cleanup): Promise<void> {
  const contacts = members.map(({ address }) => address);
  const newNode = await Member.start({ port: 0, contacts }, { onEnd: onTestFinished });
  await allSeeAll([...members, newNode]);
  expect(gone(members)).toEqual([]);
}

it("members reconnect after their connections are reset, and none goes down", async ({ onTestFinished }) => {
  const { members, proxies } = await startBehindProxies(3, onTestFinished);
  const accepted = () => proxies.reduce((sum, proxy) => sum + proxy.accepted, 0);
  for (let round = 0; round < 5; round++) {
    const before = accepted();
    for (const proxy of proxies) proxy.reset();
    await expect.poll(accepted).toBeGreaterThanOrEqual(before + 3);
  }
  await expectNoneGone(members, onTestFinished);
});

it.for([
  ["in front of one member", 1],
  ["in front of every member", 3],
] as const)(
  "a proxy restart that refuses connections for a moment downs no member: %s",
  async ([, count], { onTestFinished }) => {
    const { members, proxies } = await startBehindProxies(3, onTestFinished);
    const restarted = proxies.slice(-count);

    for (const proxy of restarted) proxy.refuse();
    await pause(RESTART_MS);
    await Promise.all(restarted.map((proxy) => proxy.listenAgain()));

    await expectNoneGone(members, onTestFinished);
  },
);

it.for([2, 3])(
  "an open connection that drops the data of one direction downs no member: %i members",
  async (size, { onTestFinished }) => {
    const { members, proxies } = await startBehindProxies(size, onTestFinished);
    const before = proxies.reduce((sum, { accepted }) => sum + accepted, 0);

    for (const proxy of proxies) proxy.swallow();

    // The members replace such a connection after some time.
    const accepted = () => proxies.reduce((sum, proxy) => sum + proxy.accepted, 0);
    await expect.poll(accepted).toBeGreaterThan(before);
    await expectNoneGone(members, onTestFinished);
  },
);

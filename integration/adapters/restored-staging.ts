import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Backend } from "@rollcall/core/backend";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { expect, onTestFinished } from "vitest";

const PATIENTLY = { timeout: 45_000, interval: 200 };

class Wallet extends DistributedActor.with("add") {
  add(cents: number): number {
    const balance = (this.context.storage.get<number>("balance") ?? 0) + cents;
    this.context.storage.set("balance", balance);
    return balance;
  }
}

/** Resolves when the node is ready. It runs until the test ends. */
export async function startBank(backend: Backend) {
  const system = await ClusterSystem.start("bank", (settings) => {
    settings.backend = backend;
    settings.node.host = "127.0.0.1";
    settings.node.port = 0;
    settings.logger = quietLogger;
  });
  onTestFinished(() => system.shutdown());
  const wallets = entities(system).host("wallet", { actor: Wallet, store: true });
  const { url } = await managementServer(system, { host: "127.0.0.1", port: 0 });
  const probe = async (path: string) => await (await fetch(url + path)).json();
  await expect.poll(() => probe("/ready"), PATIENTLY).toMatchObject({ code: "UP" });
  /** @returns the distinct balances */
  const addToAll = async (cents: number) => [
    ...new Set(await Promise.all(Array.from({ length: 12 }, (_, key) => wallets.get(`k${key}`).add(cents)))),
  ];
  return { system, probe, addToAll };
}

/**
 * Replaces the data under two nodes, and then the nodes. Each new node has to serve before an old one stops.
 *
 * @param balance that of each wallet in the new data
 */
export async function expectCureByRollout(backend: Backend, replace: () => unknown, balance: number): Promise<void> {
  const old = [await startBank(backend), await startBank(backend)] as const;
  await old[0].addToAll(7);
  await replace();
  await expect(old[0].addToAll(1_000)).rejects.toThrow();
  for (const { probe } of old) {
    await expect.poll(() => probe("/ready"), PATIENTLY).toMatchObject({ ready: false });
  }
  for (const [at, { system }] of old.entries()) {
    const next = await startBank(backend);
    await expect.poll(() => next.addToAll(0), PATIENTLY).toEqual([balance + at]);
    await expect.poll(() => next.probe("/ready"), PATIENTLY).toMatchObject({ ready: true });
    await system.shutdown();
    expect(await next.addToAll(1)).toEqual([balance + at + 1]);
  }
}

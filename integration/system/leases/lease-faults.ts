import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import type { DefinedLease, HeldLease } from "@rollcall/core/lease";
import { describe, expect, it, type TestContext } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { FaultyProxy } from "../../harness/faulty-proxy.ts";
import type { ServerControl } from "../../harness/servers/server-process.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { until } from "../../harness/until.ts";

/** Long enough for most servers on a busy machine. */
const TTL_MS = 6_000;

interface LeaseOptions {
  readonly port: number;
  readonly ttlMs: number;
  readonly service: string;
}

/** A running server with leases, for the tests of {@link leaseFaults}. */
export interface LeaseServer {
  readonly port: number;
  readonly process: ServerControl;
  /** Creates a lease on this server. @param port that of the server, or of a proxy in front of it */
  lease(options: LeaseOptions): DefinedLease | Promise<DefinedLease>;
  /** Deletes what the server knows of a key, as an administrator could. */
  forget(service: string, key: string): Promise<void>;
}

let places = 0;

/** Two nodes with leases on one server, whose connections can fail one by one. */
async function twoNodes(server: LeaseServer, onEnd: Cleanup, ttlMs: number) {
  const service = `s${++places}`;
  const node = async (owner: string) => {
    const door = await FaultyProxy.start(server.port, onEnd);
    const lease = await server.lease({ port: door.port, ttlMs, service });
    onEnd(() => lease[Symbol.asyncDispose]());
    /** Tries again until the key is free. */
    const acquire = async (key = "billing"): Promise<HeldLease> => {
      let held: HeldLease | undefined;
      const attempt = async () => {
        held = await lease.acquire(key, { owner }).catch(() => undefined);
        return held !== undefined;
      };
      await until(attempt, () => `${owner} has ${key}`);
      return held as HeldLease;
    };
    return { door, lease, acquire };
  };
  return { service, a: await node("a"), b: await node("b") };
}

const lossOf = ({ lost }: HeldLease): Promise<unknown> => once(lost, "abort");

/** Tests leases of an adapter on its real server. The server is started for each test. */
export function leaseFaults(name: string, start: (onEnd: Cleanup) => Promise<LeaseServer>, ttlMs = TTL_MS): void {
  describe(`leases in ${name}, when something fails`, { concurrent: true, timeout: 3 * IN_TIME_MS }, () => {
    const test = (title: string, act: (server: LeaseServer, onEnd: Cleanup) => Promise<void>) =>
      it(title, async ({ onTestFinished }: TestContext) => act(await start(onTestFinished), onTestFinished));

    test("a holder that cannot reach the server stops before another owner gets the key", async (server, onEnd) => {
      const { a, b } = await twoNodes(server, onEnd, ttlMs);
      const held = await a.acquire();
      expect(await b.lease.acquire("billing", { owner: "b" })).toBeUndefined();
      a.door.hold();
      const next = await b.acquire();
      // Not a wait for the loss: a holder that never stops would then look like a timeout.
      expect(held.lost.aborted, "the first holder has stopped").toBe(true);
      expect(held.lost.reason).toMatchObject({ code: "LEASE_LOST" });
      expect(next.token).toBeGreaterThan(held.token);
      a.door.pass();
      expect(await a.lease.acquire("billing", { owner: "a" })).toBeUndefined();
    });

    test("a short pause and a restart of the server do not lose a lease", async (server, onEnd) => {
      const { a, b } = await twoNodes(server, onEnd, IN_TIME_MS);
      const held = await a.acquire();
      server.process.pause();
      const refused = { code: expect.stringMatching(/^(TIMED_OUT|UNAVAILABLE)$/) };
      await expect(b.lease.acquire("billing", { owner: "b" })).rejects.toMatchObject(refused);
      server.process.resume();
      await server.process.kill();
      await server.process.start();
      await a.lease.check?.();
      expect(await b.lease.acquire("billing", { owner: "b" })).toBeUndefined();
      expect(held.lost.aborted).toBe(false);
    });

    test("after an outage that is longer than a lease, one owner gets the key", async (server, onEnd) => {
      const { a, b } = await twoNodes(server, onEnd, ttlMs);
      const held = await a.acquire();
      const lost = lossOf(held);
      await server.process.kill();
      // The timers of one process keep their order on a busy machine.
      await Promise.race([lost, pause(2 * ttlMs, undefined, { ref: false })]);
      expect(held.lost.aborted, "the holder has stopped").toBe(true);
      await expect(b.lease.acquire("billing", { owner: "b" })).rejects.toMatchObject({ code: "UNAVAILABLE" });
      await server.process.start();
      const winners: HeldLease[] = [];
      const next = [a, b].map((node) => node.acquire().then((lease) => winners.push(lease)));
      await Promise.race(next);
      await pause(ttlMs);
      expect(winners.map(({ lost }) => lost.aborted)).toEqual([false]);
      expect(winners[0]?.token).toBeGreaterThan(held.token);
      await winners[0]?.release();
      await Promise.all(next);
      expect(winners[1]?.token).toBeGreaterThan(winners[0]?.token as number);
    });

    test("tokens grow even if an administrator deletes the record of a key", async (server, onEnd) => {
      const { service, a, b } = await twoNodes(server, onEnd, ttlMs);
      const held = await a.acquire();
      const lost = lossOf(held);
      await server.forget(service, "billing");
      await lost;
      expect((await b.acquire()).token).toBeGreaterThan(held.token);
    });
  });
}

/**
 * One node: `owner.ts SETUP`, with {@link OwnerSetup} as JSON. Hosts a singleton that writes to the register with its
 * fence. It does not stop when it is replaced or when its node is downed, like a program that has not noticed it yet.
 */

import { setTimeout as pause } from "node:timers/promises";
import { ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { DistributedActor, type SingletonHooks } from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";
import { postgresLease } from "@rollcall/postgres";
import pg from "pg";
import { emit, readSetup } from "../../../harness/processes/parent.ts";
import { WRITE } from "../support/register.ts";

export interface OwnerSetup {
  readonly host: string;
  /** Addresses of all nodes. */
  readonly contacts: readonly string[];
  /** The register, which also gives the leases. */
  readonly url: string;
  readonly ttlMs: number;
}

export type OwnerEvent =
  /** The number of reachable members that are up, after each change. */
  | { readonly kind: "members"; readonly up: number }
  | { readonly kind: "owns"; readonly fence: number }
  /** The first write that the register refuses to an owner. */
  | { readonly kind: "refused"; readonly fence: number }
  | { readonly kind: "terminated"; readonly reason: "left" | "downed" };

const PAUSE_MS = 20;
/** How long the owner goes on after its node has terminated. */
const AFTERLIFE_MS = 3_000;

const { host, contacts, url, ttlMs } = readSetup<OwnerSetup>();
const say = emit<OwnerEvent>;
const client = new pg.Pool({ connectionString: url, connectionTimeoutMillis: 1_000, query_timeout: 1_000 });
client.on("error", () => {});

class Owner extends DistributedActor.with("fence") implements SingletonHooks {
  fence(): number {
    return this.context.fence;
  }

  onActivate(): void {
    const { fence } = this.context;
    say({ kind: "owns", fence });
    void writeForEver(`${host} ${process.pid}`, fence);
  }
}

async function writeForEver(writer: string, fence: number): Promise<never> {
  for (let isRefused = false; ; await pause(PAUSE_MS)) {
    // Without an answer, the register decides what became of the write.
    const { rowCount } = await client.query(WRITE, [fence, writer]).catch(() => ({ rowCount: 1 }));
    if (rowCount === 0 && !isRefused) say({ kind: "refused", fence });
    isRefused ||= rowCount === 0;
  }
}

const lease = postgresLease({ service: "orders", url, ttlMs });
const system = await ClusterSystem.start("orders", (settings) => {
  settings.node.host = host;
  settings.insecure = true; // in a network of the test's own
  settings.discovery = inMemoryDiscovery(contacts);
  settings.announce = false;
  settings.lease = lease;
  settings.downing = leaseMajority();
  settings.formation.minimumMembers = contacts.length;
  settings.onDown.delayMs = 0;
});
system.singleton.host("owner", Owner);

for await (const _ of system.cluster.events) {
  const up = [...system.cluster.membership].filter(({ status, reachability }) => {
    return status === "up" && reachability === "reachable";
  });
  say({ kind: "members", up: up.length });
}
say({ kind: "terminated", reason: (await system.terminated).reason });
await pause(AFTERLIFE_MS);
process.exit();

import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { postgres } from "../adapters/postgres/programs.ts";
import { freePort } from "../harness/ports.ts";
import type { Postgres } from "../harness/servers/postgres.ts";
import { until } from "../harness/until.ts";
import {
  BackendNode,
  instancesOn,
  startPostgresBackend,
  untilOneCluster,
} from "../system/record/support/backend-node.ts";
import { FOURTH_RELEASE } from "./releases.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const release = await findRelease(FOURTH_RELEASE);

/** Whether a node lets in a process that has no credentials. The process ends the handshake before it is a member. */
async function isOpen({ setup }: BackendNode): Promise<boolean> {
  let isAccepted = false;
  await using stranger = await ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.logger = quietLogger;
    settings.admission = () => {
      isAccepted = true;
      return false;
    };
  });
  const joining = stranger.cluster.join(`127.0.0.1:${setup.port}`, { maxAttempts: 1 });
  await expect(joining).rejects.toThrow(/NOT_ADMITTED|UNAUTHENTICATED/);
  return isAccepted;
}

describe.skipIf(!postgres)(`processes of release ${FOURTH_RELEASE} with postgresBackend`, () => {
  it("roll forward and back with one instance of a singleton and no failed call, and only old nodes are open", {
    timeout: 240_000,
  }, async () => {
    const backend = await startPostgresBackend(postgres as Postgres);
    const all = new Map<BackendNode, Packages>();
    const running: BackendNode[] = [];

    async function add(packages: Packages, port: number): Promise<void> {
      const node = await BackendNode.start({ backend, port }, packages.folder);
      all.set(node, packages);
      running.push(node);
      await node.ask("keepCalling");
      await untilOneCluster(running);
      const current = running.filter((each) => all.get(each) === TODAY);
      expect(await Promise.all(running.map(isOpen))).toEqual(running.map((each) => !current.includes(each)));
      for (const each of current) {
        if (current.length < running.length) expect(await each.ask("arbiter")).toBe("leases");
        else await until(async () => (await each.ask("arbiter")) === "record", "the record decides");
      }
    }

    /** @returns the port that is free now */
    async function removeOldest(): Promise<number> {
      const node = running.shift() as BackendNode;
      const { confirmed, failures } = await node.ask("leave");
      expect(failures).toEqual([]);
      expect(confirmed).toBeGreaterThan(0);
      await node.kill();
      return node.setup.port;
    }

    while (running.length < 3) await add(release, await freePort());
    for (const packages of [TODAY, TODAY, TODAY, release, release, release]) await add(packages, await removeOldest());
    while (running.length > 0) await removeOldest();

    const nodes = [...all.keys()];
    const instances = instancesOn(nodes);
    expect(instances.all.length, "instances before, between and after the rolls").toBeGreaterThanOrEqual(3);
    expect(instances.overlaps()).toEqual([]);
    expect(nodes.flatMap(({ lines }) => lines).filter((line) => /invalid|differ/.test(line))).toEqual([]);
  });
});

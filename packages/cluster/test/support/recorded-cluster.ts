import { type ClusterSettings, type ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { SimulatedCluster } from "@rollcall/testkit";
import { vi } from "vitest";

export const KEY = "simulated/$cluster";
export const hostOf = ({ cluster }: ClusterSystem) => cluster.self.host;
export const isUp = ({ cluster }: ClusterSystem) => cluster.situation.code === "UP";
export const idsOf = (nodes: ClusterSystem[]) => nodes.map(({ cluster }) => cluster.self.id).sort();
export const byLease = (settings: ClusterSettings) => void Object.assign(settings, { downing: leaseMajority() });

/** Nodes that all host a singleton, which runs on the first one. All nodes get the settings in `shared`. */
export async function form(
  size: number,
  hasBackend = true,
  hasStore = true,
  seed = 1,
  shared: Partial<ClusterSettings> = {},
) {
  const world = new SimulatedCluster(
    hasBackend ? { seed, backend: true } : { seed, discovery: true, leases: true, configure: byLease },
  );
  if (!hasStore) vi.spyOn(world.store, "connect").mockReturnValue(undefined as never);
  const warnings: string[] = [];
  const infos: { readonly message: string; readonly members?: string[] }[] = [];
  const owners = new Set<ClusterSystem>();
  const start = async (host?: string, configure?: (settings: ClusterSettings) => void) => {
    const system = await world.start({
      ...(host && { host }),
      configure(settings) {
        settings.logger = {
          ...settings.logger,
          info: (details, message) => void infos.push({ ...details, message }),
          warn: (_, message) => void warnings.push(message),
        };
        settings.leadership.minimumMembers = 1;
        Object.assign(settings, shared);
        configure?.(settings);
      },
    });
    class Owned extends DistributedActor.with("work") {
      work() {}
      onActivate() {
        owners.add(system);
      }
      override onStop() {
        owners.delete(system);
      }
    }
    system.singleton.host("owned", Owned);
    return system;
  };
  const msUntil = async (holds: () => boolean) => {
    const since = world.clock.now();
    while (!holds() && world.clock.now() < since + 90_000) await world.clock.advance(50);
    return world.clock.now() - since;
  };
  for (let count = 0; count < size; count++) await world.clock.settle((await start()).cluster.joined());
  await world.clock.advance(6_000);
  const { values } = world.leases.store;
  const record = () => JSON.parse(values.get(KEY)?.value ?? "{}") as { arbiter: string; members: { id: string }[] };
  const recorded = () =>
    record()
      .members.map(({ id }) => id)
      .sort();
  const running = () => [...owners].filter((system) => world.isRunning(system));
  const nodes = world.running as [ClusterSystem, ClusterSystem, ClusterSystem, ...ClusterSystem[]];
  return { world, nodes, values, infos, warnings, start, msUntil, record, recorded, running };
}

/** Like {@link form}, with nodes that keep their instances without the registry. */
export function formGoingOn(size: number) {
  return form(size, true, true, 1, { withoutRegistry: "continue" });
}

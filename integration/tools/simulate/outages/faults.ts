import { between, pick } from "../misbehaving/plan.ts";
import type { OwnersProgram } from "../sides/owners-program.ts";
import { hostOf } from "../sides/supervised-world.ts";
import type { Fault } from "./outage-plan.ts";
import type { OutageWorld } from "./outage-world.ts";

export const SLOW_MS = 400;

/** Begins a fault. @returns what ends it, if it does not end by itself */
export function strike(world: OutageWorld, program: OwnersProgram, fault: Fault): (() => void) | undefined {
  const { leases, network, random, registry, store } = world.cluster;
  const nodes = fault.nodes.filter((number) => world.nodes.has(number));
  const hosts = fault.nodes.map(hostOf);
  const others = world.hosts.filter((host) => !hosts.includes(host));
  const all =
    (...undos: (() => unknown)[]) =>
    () => {
      for (const undo of undos) undo();
    };
  const leave = (number: number) => {
    const system = world.nodes.get(number);
    if (system === undefined) return;
    world.nodes.delete(number);
    world.cluster.clockOf(system).whenRunning(() => void system.shutdown());
  };
  switch (fault.kind) {
    case "all crash":
      for (const number of world.nodes.keys()) world.crash(number);
      return;
    case "most crash":
    case "a node crashes":
      for (const number of nodes) world.crash(number);
      return;
    case "a node is killed":
      for (const number of nodes) world.end(number, "kill");
      return;
    case "a node leaves":
      nodes.forEach(leave);
      return;
    case "machines fall silent":
      for (const number of nodes) world.end(number, "power-off");
      return () => void world.start(world.newNumber());
    case "all are lost and replaced":
      for (const number of [...world.nodes.keys()]) world.end(number, "power-off");
      for (const _ of fault.nodes) void world.start(world.newNumber());
      return;
    case "the oldest is isolated and replaced":
      void world.start(world.newNumber());
      return all(network.cut(hosts, others), world.cutFromDatabase(hosts));
    case "a filtered process starts": {
      const number = world.newNumber();
      void world.start(number);
      return network.cut(
        [hostOf(number)],
        world.hosts.filter((host) => host !== hostOf(number)),
      );
    }
    case "a node joins":
      void world.start(world.newNumber());
      return;
    case "a node without the record visits": {
      const number = world.newNumber();
      world.withoutRecord.add(hostOf(number));
      void world.start(number);
      return () => leave(number);
    }
    case "a node stalls":
      for (const number of nodes) program.pause(world.node(number), fault.lastsMs);
      return;
    case "a sidecar restarts": {
      const [host = ""] = hosts;
      world.refusing.add(host);
      for (const other of others) network.breakConnections(host, other);
      return () => world.refusing.delete(host);
    }
    case "blackout": {
      const cuts = hosts.map((host) =>
        network.cut(
          [host],
          world.hosts.filter((other) => other !== host),
        ),
      );
      return all(...cuts);
    }
    case "partition":
      return network.cut(hosts, others);
    case "one-way partition":
      return random() < 0.5 ? network.cut(hosts, others, "one-way") : network.cut(others, hosts, "one-way");
    case "nodes are cut off from all":
      return all(network.cut(hosts, others), world.cutFromDatabase(hosts));
    case "the oldest lacks the database":
      return world.cutFromDatabase(hosts);
    case "the database stops":
      for (const part of [leases, registry, store]) part.fail();
      return all(...[leases, registry, store].map((part) => () => part.recover()), () => world.applyCuts());
    case "the database falls silent":
      registry.fail();
      return all(world.cutFromDatabase(world.hosts), () => registry.recover());
    case "the database is slow":
      world.slowMs = between(random, 50, SLOW_MS);
      return () => Object.assign(world, { slowMs: 0 });
    case "the registry loses responses":
      leases.loseAnswers(0.3);
      return () => leases.loseAnswers(0);
    case "the record is restored":
      world.restore(pick(random, world.backups));
      return;
  }
}

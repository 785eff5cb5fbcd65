/** A program for the fourth release, which is only compiled. The types of its options extend those of the parameters. */
import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorSpec, DistributedActor, type SingletonOptions } from "@rollcall/cluster/actors";
import { type EntitySpec, entities, type WorkerSpec, workers } from "@rollcall/entities";
import { provideSingleton } from "@rollcall/nestjs";
import { provideEntities } from "@rollcall/nestjs/entities";

class Numbers extends DistributedActor.with("next") {
  next(): number {
    return 1;
  }

  async run(): Promise<void> {}
}

interface OwnActor extends ActorSpec<typeof Numbers> {
  readonly name: string;
}
interface OwnSingleton extends SingletonOptions<typeof Numbers> {
  readonly store: true;
}
interface OwnEntity extends EntitySpec<typeof Numbers> {
  readonly store: true;
}
interface OwnWorker extends WorkerSpec<typeof Numbers> {
  readonly count: number;
}

declare const system: ClusterSystem;
declare function options<Type>(): Type;

system.spawn(options<OwnActor>()).next() satisfies Promise<number>;
system.singleton.host("a", options<SingletonOptions<typeof Numbers>>()).next() satisfies Promise<number>;
system.singleton.host("a", options<OwnSingleton>()).next() satisfies Promise<number>;
entities(system).host("a", options<OwnEntity>()).get("a").next() satisfies Promise<number>;
entities(system).host("a", options<WorkerSpec<typeof Numbers>>()).get("a").next() satisfies Promise<number>;
workers(system).host("a", options<WorkerSpec<typeof Numbers>>()).get("a").next() satisfies Promise<number>;
workers(system).host("a", options<OwnWorker>()).get("a").next() satisfies Promise<number>;
provideSingleton("a", options<OwnSingleton>());
provideEntities("a", options<OwnEntity>());

/** A program for the third release and later ones, which is only compiled. Its options have declared types. */
import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorSpec, DistributedActor, type SingletonSpec } from "@rollcall/cluster/actors";
import { type EntitySpec, entities } from "@rollcall/entities";
import { provideSingleton } from "@rollcall/nestjs";
import { provideEntities } from "@rollcall/nestjs/entities";

class Numbers extends DistributedActor.with("next") {
  next(): number {
    return 1;
  }
}

declare const system: ClusterSystem;

const actor: ActorSpec<typeof Numbers> = { actor: Numbers };
system.spawn(actor).next() satisfies Promise<number>;

const singleton: SingletonSpec<typeof Numbers> = { actor: Numbers };
system.singleton.host("numbers", singleton).next() satisfies Promise<number>;
provideSingleton("numbers", singleton);

const entity: EntitySpec<typeof Numbers> = { actor: Numbers };
entities(system).host("numbers", entity).get("a").next() satisfies Promise<number>;
provideEntities("numbers", entity);

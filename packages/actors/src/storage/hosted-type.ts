/**
 * What storage needs to know of a type that this node hosts, and of its shards and actors. `sharding` implements these
 * interfaces, so that storage does not have to import it.
 */
import type { ActorServices } from "../kernel/index.js";
import type { AlarmedShard, AlarmedType } from "./alarms/alarmed-type.js";
import type { StoredInstance } from "./instance/stored-instance.js";

export interface HostedGroup {
  readonly services: ActorServices;
  readonly type: HostedType;
  readonly hookTimeoutMs: number;
  readonly tasks: { holdsTask(actor: string): boolean };
  later(delayMs: number, act: () => void): void;
  readonly shards: readonly HostedShard[];
  readonly protocol: { readonly hosts: (type: string) => Iterable<string> };
  readonly actorFailures: {
    failed(name: string, during: string, error: unknown): void;
    end(name: string, kinds: readonly "alarm"[]): void;
  };
}

export interface HostedType extends AlarmedType {
  readonly workers?: object | undefined;
}

export interface HostedShard extends AlarmedShard {
  /** Whether the shard has no actor, state or call. */
  readonly isBlank: boolean;
  readonly runs: boolean;
  readonly keepsSingleton?: boolean;
  readonly inheritance?: { readonly needsLock: boolean } | undefined;
  readonly activations: ReadonlyMap<string, HostedActor>;
}

export interface HostedActor {
  readonly stored: StoredInstance | undefined;
  readonly cell: { readonly waiting: number; readonly isQueried?: boolean };
  readonly isIdle: boolean;
  passivate(): void;
  halt(): void;
  abandon(): void;
}

import type { ClusterSystem, TlsSettings } from "@rollcall/cluster";
import { type CallInterceptor, DistributedActor } from "@rollcall/cluster/actors";
import { startNode } from "../../lib/start-node.ts";
import type { Candidate, Order } from "../candidate.ts";

export class Desk extends DistributedActor.with("place") {
  async place(order: Order): Promise<number> {
    return order.id;
  }
}

/** What the calling node needs to reach the actor. */
interface Given {
  readonly desk: string;
  readonly address: string;
  readonly tls?: TlsSettings | undefined;
}

interface Variant {
  /** Default `true`. */
  readonly hasSecret?: boolean;
  readonly issueTls?: () => Promise<TlsSettings>;
  readonly interceptors?: readonly CallInterceptor[];
  /** Adds something to each node. */
  readonly equip?: (system: ClusterSystem) => void;
}

/** One node calls an actor of the other, with default settings except for those of the variant. */
export function rollcall({ hasSecret = true, issueTls, interceptors = [], equip }: Variant = {}): Candidate {
  const start = async (contacts: readonly string[], tls: TlsSettings | undefined) => {
    const system = await startNode(contacts, (settings) => {
      if (!hasSecret) settings.secret = undefined;
      settings.tls = tls;
      settings.actors.interceptors = interceptors;
    });
    equip?.(system);
    return system;
  };
  return {
    async serve() {
      const tls = await issueTls?.();
      const system = await start([], tls);
      const given: Given = { desk: String(system.spawn(Desk)), address: system.cluster.self.address, tls };
      return JSON.stringify(given);
    },
    async connect(text) {
      const { desk, address, tls } = JSON.parse(text) as Given;
      const system = await start([address], tls);
      await system.cluster.joined();
      const ref = system.resolve(Desk, desk);
      return (order) => ref.place(order);
    },
  };
}

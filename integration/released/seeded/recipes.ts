import type { ClusterSystem } from "@rollcall/cluster";
import { type DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import type { Cacheable } from "cacheable";
import { exampleModule } from "../../docs/support/example-module.ts";
import { pick } from "../../tools/simulate/misbehaving/plan.ts";
import type { Service } from "./service.ts";

declare class Room extends DistributedActor.with("post", "end", "follow") {
  post(message: { readonly author: string; readonly text: string }): number;
  end(): number;
  follow(from: number): AsyncGenerator<[number, unknown]>;
}

const { limitRequests } = (await import(exampleModule("recipes/patterns", "class Limit"))) as {
  readonly limitRequests: (system: ClusterSystem) => (customer: string) => Promise<number>;
};
const { sharedCache } = (await import(exampleModule("recipes/patterns", "class ClusterMessages"))) as {
  readonly sharedCache: (system: ClusterSystem, onError: (error: unknown) => void) => Promise<Cacheable>;
};
const chat = (await import(exampleModule("../examples/chat/README", "class Room"))) as { readonly Room: typeof Room };

const NAMES = Array.from({ length: 8 }, (_, at) => `name-${at}`);
/** A browser waits so long before it opens a broken event stream again. */
const RECONNECT_MS = 1_000;

/** The recipes of the manual that need no sockets, with the code of their pages. */
export const RECIPES: readonly Service[] = [
  {
    about: "the recipe for rate limits",
    host({ system }) {
      const take = limitRequests(system);
      return (random) => take(pick(random, NAMES));
    },
  },
  {
    about: "the recipe for shared caches",
    async host({ system }, { probe }) {
      const cache = await sharedCache(system, () => {});
      // The cache writes each value that it receives into its store.
      const set = cache.primary.set.bind(cache.primary);
      cache.primary.set = (...args) => {
        probe?.messageArrived();
        return set(...args);
      };
      return (random) => cache.set(pick(random, NAMES), random());
    },
  },
  {
    about: "the recipe for a chat",
    host({ system }, { cluster, probe }) {
      const rooms = entities(system).host("room", { actor: chat.Room, store: true });
      const follow = async (name: string) => {
        let from: number | undefined;
        while (cluster.isRunning(system)) {
          try {
            from ??= await rooms.get(name).end();
            for await (const [position] of rooms.get(name).follow(from)) {
              from = position + 1;
              probe?.messageArrived();
            }
          } catch {
            // The stream is opened again below.
          }
          await sleep(cluster.clockOf(system), RECONNECT_MS);
        }
      };
      for (const name of NAMES) void follow(name);
      return (random) => {
        const room = withOptions(rooms.get(pick(random, NAMES)), { idempotencyKey: String(random()) });
        return room.post({ author: "ada", text: "Hello" });
      };
    },
  },
];

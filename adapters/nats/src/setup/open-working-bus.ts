import type { DiscoveryError } from "@rollcall/core";
import { toDiscoveryError } from "@rollcall/core/adapter";
import type { Bus, BusEvents } from "../bus/bus.js";
import type { Setup } from "./setup.js";

/**
 * Opens a bus to the first server on which `begin` succeeds. Each server has its own permissions and limits, and applies
 * them only after it has accepted the connection.
 *
 * @param events are called only after `begin` has succeeded
 * @param begin sends the first requests. Then it calls `check`, which throws if the server has denied one
 * @param mayShare whether to try a shared connection first. If `begin` fails there, the bus gets a connection of its own,
 *   because the shared one may be dead, or at the server's limit of subscriptions
 */
export async function openWorkingBus(
  { name, client, open }: Setup,
  signal: AbortSignal,
  events: BusEvents,
  begin: (bus: Bus, check: () => void) => Promise<void>,
  mayShare = false,
): Promise<Bus> {
  const failed = new Map<string, DiscoveryError>();
  for (let isFirst = true; ; isFirst = false) {
    let isWorking = false;
    let problem: DiscoveryError | undefined;
    const on = (event: keyof BusEvents) => (error: DiscoveryError) => {
      if (isWorking) events[event](error);
      else problem ??= error;
    };
    const check = () => {
      if (problem) throw problem;
    };
    const bus = await open(
      signal,
      { lost: on("lost"), denied: on("denied") },
      { failed, mayShare: mayShare && isFirst },
    );
    try {
      await begin(bus, check);
      check();
      isWorking = true;
      return bus;
    } catch (thrown) {
      const error = problem ?? toDiscoveryError(thrown, name);
      await bus.close();
      if (client || signal.aborted || bus.server === undefined) throw error;
      if (!bus.retire) failed.set(bus.server, error);
    }
  }
}

import type { DiscoveryError } from "@rollcall/core";
import { toDiscoveryError } from "@rollcall/core/adapter";
import type { Bus, BusEvents } from "../bus/bus.js";
import type { Setup } from "./setup.js";

/** The present shared connection may be dead, or at the server's limit of subscriptions. So a new one gets a try, too. */
const SHARED_TRIES = 2;

/**
 * Opens a bus to the first server on which `begin` succeeds. Each server has its own permissions and limits, and applies
 * them only after it has accepted the connection.
 *
 * @param events are called only after `begin` has succeeded
 * @param begin sends the first requests. Then it calls `check`, which throws if the server has denied one
 * @param mayShare whether to try shared connections first. If `begin` fails there, too, the bus gets a connection of its own
 */
export async function openWorkingBus(
  { name, client, open }: Setup,
  signal: AbortSignal,
  events: BusEvents,
  begin: (bus: Bus, check: () => void) => Promise<void>,
  mayShare = false,
): Promise<Bus> {
  const failed = new Map<string, DiscoveryError>();
  let sharedTries = mayShare ? SHARED_TRIES : 0;
  for (;;) {
    let isWorking = false;
    let problem: DiscoveryError | undefined;
    const on = (event: keyof BusEvents) => (error: DiscoveryError) => {
      if (isWorking) events[event](error);
      else problem ??= error;
    };
    const check = () => {
      if (problem) throw problem;
    };
    const bus = await open(signal, { lost: on("lost"), denied: on("denied") }, { failed, mayShare: sharedTries-- > 0 });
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
      // A denied subject says nothing against the connection.
      else if (error.code === "FORBIDDEN") sharedTries = 0;
      else bus.retire();
    }
  }
}

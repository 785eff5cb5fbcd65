import { sleep } from "@rollcall/core";
import { answered, type Bus } from "../bus/bus.js";
import { type Setup, token } from "../setup/setup.js";

/** A broken route is noticed before the instances behind it expire. */
const CHECKS_PER_TTL = 4;

export interface RouteCheck {
  readonly setup: Setup;
  /** The connection of the session. */
  readonly home: Bus;
  /** Another server than that of `home`. */
  readonly server: string;
  /** Makes the session listen on a further connection, until that is closed. */
  readonly listen: (bus: Bus) => void;
}

/**
 * Checks until the signal aborts that messages from another server reach the session. While they do not, the session
 * listens on that server, too. A server that is cut off from its peers serves its clients as if it were complete.
 */
export async function checkRoute({ setup, home, server, listen }: RouteCheck, signal: AbortSignal): Promise<void> {
  const { clock, open, subjects, random, ttlMs } = setup;
  const subject = subjects.answers(token(random));
  const pause = () => sleep(clock, ttlMs / CHECKS_PER_TTL / 2, signal);
  let arrived = 0;
  home.subscribe(subject, () => arrived++);

  const isRouted = async (bus: Bus) => {
    const before = arrived;
    await pause();
    bus.publish(subject, "");
    await Promise.all([answered(bus, setup), pause()]);
    return arrived > before;
  };
  while (!signal.aborted) {
    let bus: Bus | undefined;
    const close = () => void bus?.close();
    signal.addEventListener("abort", close);
    try {
      bus = await open(signal, { lost() {}, denied() {} }, { only: server, mayShare: true });
      while (!signal.aborted && (await isRouted(bus)));
      listen(bus);
      while (!signal.aborted && !(await isRouted(bus)));
    } catch {
      // The server is lost, so its announcers move to other servers. The session does not need it.
    }
    signal.removeEventListener("abort", close);
    close();
    await sleep(clock, ttlMs / CHECKS_PER_TTL, signal);
  }
}

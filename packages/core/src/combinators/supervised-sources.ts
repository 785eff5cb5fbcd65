import { type DiscoveryError, requireOption } from "../contract/discovery-error.js";
import type { ServiceDiscovery } from "../contract/service-discovery.js";
import type { SessionRequest } from "../define/discovery-definition.js";
import { checkOptionNames } from "../options/options.js";
import { forEach, ignore } from "../runtime/async-iteration.js";
import { systemClock } from "../runtime/clock.js";
import { onAbort } from "../runtime/detached.js";
import { announceEverywhere } from "./announce-everywhere.js";
import { allFailed, type WaitingOptions } from "./combinator.js";
import { SUPERVISE_OPTIONS, type SupervisedDiscovery, supervise } from "./supervise.js";
import type { Supervised, SupervisionStatus } from "./supervision-status.js";

/**
 * Supervises the sources of a combinator, which is called as `f(a, b)` or `f([a, b], options)`.
 *
 * @param ownOption the option of the combinator besides those of {@link supervise}
 * @throws DiscoveryError `INVALID_OPTION` without a source or for an unknown option
 */
export function superviseAll<O extends WaitingOptions>(
  combinator: string,
  ownOption: keyof O & string,
  args: readonly ServiceDiscovery[] | readonly [readonly ServiceDiscovery[], O],
) {
  const [given, options] = (Array.isArray(args[0]) ? [args[0], args[1] ?? {}] : [args, {}]) as readonly [
    readonly ServiceDiscovery[],
    WaitingOptions & Omit<Partial<O>, keyof WaitingOptions>,
  ];
  requireOption(combinator, "its first argument", given.length > 0, "a discovery");
  checkOptionNames(combinator, options, [ownOption, ...SUPERVISE_OPTIONS]);
  const { [ownOption]: ownMs, ...supervising } = options as Partial<O>;
  requireOption(combinator, ownOption, Number(ownMs ?? 0) >= 0, "at least 0");
  const sources = given.map((source) => supervise(source, supervising));
  const name = `${combinator}(${sources.map((source) => source.name).join(", ")})`;
  const { clock = systemClock } = options;
  return { sources, options, base: { name, clock, ...announceEverywhere(name, sources, options) } };
}

/**
 * Subscribes to a supervised source and calls `hear` with its status, now and after each change, until the signal
 * aborts. Listings come from the status, because a source that has recovered may deliver no new one.
 */
export function follow(
  source: SupervisedDiscovery,
  request: SessionRequest,
  hear: (status: SupervisionStatus) => void,
): void {
  const { signal } = request;
  onAbort(signal, source.watchStatus(hear));
  void ignore(forEach(source.subscribe(request), signal, () => {}));
  hear(source.status);
}

/** Returns an error if all sources have failed. */
export function allDown(name: string, sources: readonly Supervised[]): DiscoveryError | undefined {
  const errors = sources.map(({ status }) => (status.failures > 0 ? status.lastError : undefined));
  return errors.every((error) => error !== undefined) ? allFailed(name, errors) : undefined;
}

// tsyringe throws without a Reflect polyfill. This import provides one to users of the package, too.
import "reflect-metadata/lite";
import {
  type Backoff,
  type Clock,
  type Random,
  type ServiceDiscovery,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import { exponentialBackoff } from "@rollcall/core/internal";
import type { DependencyContainer, InjectionToken } from "tsyringe";
import { randomOrder } from "./candidate-policy.js";
import type { CandidatePolicy, Joiner, JoinLogger, MembershipView } from "./collaborators.js";
import { invalidOption, JOIN_DEFAULTS, type JoinLimitOptions, quietJoinLogger } from "./join-defaults.js";
import { JoinScheduler } from "./join-scheduler.js";

/** The types behind the tokens. */
export interface JoinCollaborators {
  /** Makes the attempts. Required. */
  readonly joiner: Joiner;
  /** Required. */
  readonly membership: MembershipView;
  /** Optional. Without it, only explicit requests are handled. */
  readonly discovery: ServiceDiscovery;
  /** This node's id. Optional. Without it, only the joiner's result shows that an endpoint is this node. */
  readonly selfId: string;
  /** Default: the monotonic clock of the process. */
  readonly clock: Clock;
  /** Default: `Math.random`. Use a seeded source for reproducible runs. */
  readonly random: Random;
  /** Default: exponential, with `JOIN_DEFAULTS.backoff`. */
  readonly backoff: Backoff;
  /** Default: exponential, with `JOIN_DEFAULTS.permanentBackoff`. */
  readonly permanentBackoff: Backoff;
  /** Default: random order, with the registered random source. */
  readonly policy: CandidatePolicy;
  /** Default: silent. */
  readonly logger: JoinLogger;
  /** Default: the values in `JOIN_DEFAULTS`, also for single limits that are left out. */
  readonly limits: JoinLimitOptions;
}

const token = <Name extends keyof JoinCollaborators>(name: Name): InjectionToken<JoinCollaborators[Name]> =>
  // Registered symbols are the same in several installed copies of this package.
  Symbol.for(`@rollcall/join.${name}`);

/** Tokens to replace parts of the scheduler: `container.register(JOIN_TOKENS.policy, { useValue: mine })`. */
export const JOIN_TOKENS = Object.freeze({
  joiner: token("joiner"),
  membership: token("membership"),
  discovery: token("discovery"),
  selfId: token("selfId"),
  clock: token("clock"),
  random: token("random"),
  backoff: token("backoff"),
  permanentBackoff: token("permanentBackoff"),
  policy: token("policy"),
  logger: token("logger"),
  limits: token("limits"),
}) satisfies { readonly [Name in keyof JoinCollaborators]: InjectionToken<JoinCollaborators[Name]> };

/** The token under which a system's container has the application's container, which lacks the system's defaults. */
const APPLICATION = Symbol.for("@rollcall/join.application");

type Names = readonly (keyof JoinCollaborators)[];

const DEFAULTS: { readonly [Name in keyof JoinCollaborators]?: (container: DependencyContainer) => unknown } = {
  clock: () => systemClock,
  random: () => systemRandom,
  backoff: () => exponentialBackoff(JOIN_DEFAULTS.backoff),
  permanentBackoff: () => exponentialBackoff(JOIN_DEFAULTS.permanentBackoff),
  policy: (container) => randomOrder(container.resolve(JOIN_TOKENS.random)),
  logger: () => quietJoinLogger,
  limits: () => ({}),
};

/**
 * Registers parts for tokens that neither the container nor a parent has. A later registration wins.
 *
 * @param parts used instead of the defaults
 */
export function registerJoinDefaults(container: DependencyContainer, parts: Partial<JoinCollaborators> = {}): void {
  const above = container.isRegistered(APPLICATION) ? container.resolve<DependencyContainer>(APPLICATION) : container;
  for (const name of Object.keys(JOIN_TOKENS) as Names) {
    const part = parts[name];
    const useFactory = part === undefined ? DEFAULTS[name] : () => part;
    const token = JOIN_TOKENS[name] as InjectionToken;
    const isTaken = container.isRegistered(token) || (part === undefined ? container : above).isRegistered(token, true);
    if (useFactory !== undefined && !isTaken) container.register(token, { useFactory });
  }
}

/**
 * Creates a scheduler from the registered parts and the defaults.
 *
 * It uses a child container, so that several systems can share a parent without sharing state. The caller starts and
 * stops the scheduler; the container disposes nothing.
 *
 * @throws JoinError `INVALID_OPTION` if the joiner or the membership is not registered
 */
export function createJoinScheduler(container: DependencyContainer): JoinScheduler {
  const child = container.createChildContainer();
  registerJoinDefaults(child);
  const parts: Partial<Record<keyof JoinCollaborators, unknown>> = {};
  for (const name of Object.keys(JOIN_TOKENS) as Names) {
    const token = JOIN_TOKENS[name] as InjectionToken;
    if (child.isRegistered(token, true)) {
      parts[name] = child.resolve(token);
      // tsyringe calls a factory for each resolution. Registering the instance lets parts share it, for example the
      // random source of scheduler and policy.
      child.registerInstance(token, parts[name]);
    } else if (name === "joiner" || name === "membership") {
      throw invalidOption(name, `registered as JOIN_TOKENS.${name}`, "undefined");
    }
  }
  const { limits, ...others } = parts as JoinCollaborators;
  return new JoinScheduler({ ...limits, ...others });
}

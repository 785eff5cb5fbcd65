// tsyringe throws an error if no Reflect polyfill has been loaded before it.
import "reflect-metadata/lite";
import {
  type Announcer,
  type Clock,
  canAnnounce,
  merge,
  type ServiceDiscovery,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import {
  createJoinScheduler,
  JOIN_TOKENS,
  type JoinCollaborators,
  type JoinScheduler,
  registerJoinDefaults,
} from "@rollcall/join";
import { ClusterError, type MemberProcess } from "@rollcall/membership";
import { guardedLogger, loadTls, readProcess } from "@rollcall/membership/internal";
import { type DependencyContainer, type InjectionToken, instanceCachingFactory, container as root } from "tsyringe";
import { type AddressOrigin, settleAddress } from "../address/own-address.js";
import type { UsedBackend } from "../backend/use-backend.js";
import { hasMethods } from "../setting-rules.js";
import type { ClusterSettings } from "../settings.js";
import { CLUSTER_TOKENS, type ClusterCollaborators } from "../tokens.js";
import { warnOfUnguardedFormation } from "../validate-settings.js";
import { checkExposure, createTransport } from "./default-transport.js";

/** The parts of the join scheduler that exist only when the node runs. */
type NodeParts = Pick<JoinCollaborators, "joiner" | "membership">;

/** The parts of a system that the program can replace. */
export interface Composition extends ClusterCollaborators {
  readonly addressOrigin: AddressOrigin;
  readonly discovery: ServiceDiscovery | undefined;
  readonly announcer: (ServiceDiscovery & Announcer) | undefined;
  /** Called when the system can join other nodes. */
  createScheduler(parts: NodeParts): JoinScheduler;
}

/** Tells `registerJoinDefaults` which container has only what the application has registered. */
const APPLICATION = Symbol.for("@rollcall/join.application");

/**
 * Creates the parts of a system. Its container is a child of one with the defaults, which is a child of the application's.
 *
 * @throws ClusterError `NO_ADDRESS`, `INSECURE` or `INVALID_SETTING`
 */
export async function compose(settings: ClusterSettings, backend?: UsedBackend): Promise<Composition> {
  const tls = settings.tls === undefined ? undefined : await loadTls();
  const application = applicationContainer(settings);
  const defaults = application.createChildContainer();
  const container = defaults.createChildContainer();
  /** The tokens whose defaults are in use, directly or wrapped. */
  const used = new Set<InjectionToken>();
  const byDefault = <Part>(token: InjectionToken<Part>, create: () => Part) => {
    const useFactory = instanceCachingFactory(() => {
      used.add(token);
      return create();
    });
    if (!application.isRegistered(token, true)) defaults.register(token, { useFactory });
  };
  /** Registers the result, so that all collaborators share one instance. */
  const resolve = <Part>(token: InjectionToken<Part>): Part => {
    const part = container.resolve(token);
    container.registerInstance(token, part);
    return part;
  };
  const resolveLogger = () => {
    const logger = guardedLogger(resolve(CLUSTER_TOKENS.logger));
    return backend?.startLog?.around(logger) ?? logger;
  };
  let id: string | undefined;
  const nodeId = () => (id ??= resolve(CLUSTER_TOKENS.nodeId)());
  let node: NodeParts | undefined;
  const { joiner, membership } = delegatingTo(() => node);
  const { discovery: own, join } = settings;

  byDefault(CLUSTER_TOKENS.clock, () => systemClock);
  byDefault(CLUSTER_TOKENS.random, () => systemRandom);
  byDefault(CLUSTER_TOKENS.logger, () => settings.logger);
  byDefault(CLUSTER_TOKENS.nodeId, () => randomNodeId);
  byDefault(CLUSTER_TOKENS.nonce, () => () => randomBytes(32));
  byDefault(CLUSTER_TOKENS.transport, () =>
    createTransport(settings, tls, { clock: resolve(CLUSTER_TOKENS.clock), logger: resolveLogger() }),
  );
  byDefault(JOIN_TOKENS.clock, () => resolve(CLUSTER_TOKENS.clock));
  byDefault(JOIN_TOKENS.random, () => resolve(CLUSTER_TOKENS.random));
  byDefault(JOIN_TOKENS.logger, resolveLogger);
  byDefault(JOIN_TOKENS.selfId, nodeId);
  if (own !== undefined) byDefault(JOIN_TOKENS.discovery, () => own);
  const limits = { maxConcurrentJoins: join.maxConcurrentJoins };
  registerJoinDefaults(defaults, { joiner, membership, backoff: join.backoff, limits });
  container.registerInstance(APPLICATION, application);
  // The type does not allow a promise, but the program may return one.
  await settings.register?.(container);

  const [clock, logger] = [resolve(CLUSTER_TOKENS.clock), resolveLogger()];
  const discovery = container.isRegistered(JOIN_TOKENS.discovery, true) ? resolve(JOIN_TOKENS.discovery) : undefined;
  if (discovery !== undefined && !hasMethods(discovery, "subscribe", "lookup")) {
    throw new ClusterError(
      "INVALID_SETTING",
      "JOIN_TOKENS.discovery has to be a ServiceDiscovery, such as staticDiscovery([…]).",
    );
  }
  warnOfUnguardedFormation(settings, logger);
  const addressOrigin = await settleAddress(
    { ...settings, discovery: own ?? discovery },
    { clock, logger },
    backend?.mayUseLoopback,
  );
  const random = resolve(CLUSTER_TOKENS.random);
  const transport = resolve(CLUSTER_TOKENS.transport);
  if (used.has(CLUSTER_TOKENS.transport)) checkExposure(settings, backend, logger);
  const announcers = [...new Set([discovery, own])].flatMap((each) => (each && canAnnounce(each) ? [each] : []));
  // A wrapper announces for the discovery that it wraps.
  const areSeparate = announcers.length > 1 && !used.has(JOIN_TOKENS.discovery);
  return {
    addressOrigin,
    clock,
    random,
    nodeId,
    logger,
    nonce: resolve(CLUSTER_TOKENS.nonce),
    transport,
    discovery,
    announcer: areSeparate ? merge(announcers, { clock }) : announcers[0],
    createScheduler(parts) {
      node = parts;
      return createJoinScheduler(container);
    },
  };
}

/** What one part of a process registers globally must not change a system that has asked for no container. */
function applicationContainer({ container, register }: ClusterSettings): DependencyContainer {
  // tsyringe does not export the class.
  const Container = root.constructor as new () => DependencyContainer;
  return (container as DependencyContainer | undefined) ?? (register === undefined ? new Container() : root);
}

/** Lets the program wrap these parts before they exist. */
function delegatingTo(find: () => NodeParts | undefined): NodeParts {
  const node = () => {
    const parts = find();
    if (parts !== undefined) return parts;
    throw new ClusterError(
      "INVALID_SETTING",
      "settings.register cannot call the joiner or the membership, only wrap them.",
    );
  };
  return {
    joiner: { join: (endpoint, signal) => node().joiner.join(endpoint, signal) },
    membership: {
      memberAt: (endpoint) => node().membership.memberAt(endpoint),
      isMember: (nodeId) => node().membership.isMember(nodeId),
      memberCount: () => node().membership.memberCount?.() ?? 1,
      onChange: (listener) => node().membership.onChange(listener),
    },
  };
}

/** Undefined in a simulation, which must not depend on the machine. */
export function ownProcess(clock: Clock): MemberProcess | undefined {
  if (clock !== systemClock) return undefined;
  return readProcess({ hostname: process.getBuiltinModule("node:os").hostname(), pid: process.pid });
}

export function heapBytes(): number {
  return process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit;
}

function randomBytes(count: number): Buffer {
  return process.getBuiltinModule("node:crypto").randomBytes(count);
}

function randomNodeId(): string {
  return randomBytes(8).toString("hex");
}

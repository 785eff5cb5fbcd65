import { type ServiceDiscovery, systemClock, systemRandom } from "@rollcall/core";
import type { JoinCollaborators } from "@rollcall/join";
import { JoinScheduler } from "@rollcall/join/scheduler";
import { TcpTransport } from "@rollcall/membership";
import {
  encodeHandshake,
  guardedLogger,
  isLoopback,
  loadTls,
  Reminders,
  refuseExposure,
  reject,
} from "@rollcall/membership/internal";
import { type AddressOrigin, settleAddress } from "../address/own-address.js";
import type { UsedBackend } from "../backend/use-backend.js";
import type { ClusterSettings } from "../settings.js";
import { CLUSTER_TOKENS, type ClusterCollaborators, type Replacements } from "../tokens.js";
import { warnOfUnguardedFormation } from "../validate-settings.js";

/** The parts of the join scheduler that the system provides. */
export type JoinParts = Pick<JoinCollaborators, "joiner" | "membership" | "selfId"> & {
  readonly discovery: ServiceDiscovery | undefined;
};

/** The parts of a system that the program can replace. */
export interface Composition extends ClusterCollaborators {
  readonly addressOrigin: AddressOrigin;
  /** Called when the system can join other nodes. */
  createScheduler(parts: JoinParts): JoinScheduler;
}

const NO_REPLACEMENTS: Replacements = {
  choose: (_, byDefault) => byDefault(),
  createScheduler: ({ limits, ...parts }) => new JoinScheduler({ ...limits, ...(parts as JoinCollaborators) }),
};

/**
 * Creates the parts of a system. Loads the container only for `settings.register`, and TLS only for `settings.tls`.
 *
 * @throws ClusterError `NO_ADDRESS`, `INSECURE`, or `INVALID_SETTING` for `settings.tls`
 */
export async function compose(settings: ClusterSettings, backend?: UsedBackend): Promise<Composition> {
  const { register, association } = settings;
  const tls = settings.tls === undefined ? undefined : await loadTls();
  const { choose, createScheduler } =
    register === undefined
      ? NO_REPLACEMENTS
      : await (await import("./container-composition.js")).replacements(register, CLUSTER_TOKENS);
  const clock = choose("clock", () => systemClock);
  const logger = guardedLogger(choose("logger", () => settings.logger));
  const random = choose("random", () => systemRandom);
  const { backoff, maxConcurrentJoins } = settings.join;
  warnOfUnguardedFormation(settings, logger);
  return {
    addressOrigin: await settleAddress(settings, { clock, logger }, backend?.mayUseLoopback),
    clock,
    random,
    nodeId: choose("nodeId", () => randomNodeId),
    logger,
    nonce: choose("nonce", () => () => randomBytes(32)),
    // Inside the factory, because the check applies only to the default transport.
    transport: choose("transport", () => {
      if (!backend?.generatesSecret) refuseExposure(settings, logger);
      const { host, bindHost = host } = settings.node;
      if (backend?.settings.includes("insecure") && !isLoopback(bindHost)) {
        const advice =
          "set ROLLCALL_SECRET on every node, to the output of `openssl rand -base64 32`. While nodes without it run, and only then, set ROLLCALL_TRANSITION=secret too";
        logger.warn({ host: bindHost, advice }, "any process that reaches this node can join and stop the cluster");
      }
      const tcp = new TcpTransport(association, clock, logger);
      if (tls === undefined || settings.tls === undefined) return tcp;
      const { handshakeTimeoutMs } = association;
      const reminders = new Reminders(clock);
      const isDue = (warning: string) => reminders.isDue(warning);
      return new tls.TlsTransport({
        settings: settings.tls,
        tcp,
        handshakeTimeoutMs,
        farewell,
        clock,
        logger,
        isDue,
        isClient: settings.client === true,
        isOptional: settings.transition === "tls",
      });
    }),
    createScheduler: ({ discovery, ...own }) =>
      createScheduler({
        ...own,
        ...(discovery && { discovery }),
        clock,
        random,
        logger,
        backoff,
        limits: { maxConcurrentJoins },
      }),
  };
}

export function heapBytes(): number {
  return process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit;
}

function randomBytes(count: number): Buffer {
  return process.getBuiltinModule("node:crypto").randomBytes(count);
}

/** On Linux, the id comes from the kernel: `node:crypto` takes 450 kB, and only a secret or TLS needs it. */
function randomNodeId(): string {
  const id = Buffer.alloc(8);
  // Deno would ask for a permission.
  if (process.platform === "linux" && !("deno" in process.versions)) {
    const { closeSync, openSync, readSync } = process.getBuiltinModule("node:fs");
    try {
      const device = openSync("/dev/urandom", "r");
      const bytes = readSync(device, id);
      closeSync(device);
      if (bytes === id.length) return id.toString("hex");
    } catch {
      // A sandbox hides the device.
    }
  }
  return randomBytes(id.length).toString("hex");
}

function farewell(reason: string): Uint8Array {
  return encodeHandshake(reject("CERTIFICATE_REFUSED", reason));
}

import { ActorHost } from "@rollcall/actors/host";
import { Alarm, type Clock, detached, formatEndpoint, type Timer } from "@rollcall/core";
import { callSafely, TurnScheduler } from "@rollcall/core/internal";
import type { HeldLease } from "@rollcall/core/lease";
import type { JoinScheduler } from "@rollcall/join/scheduler";
import {
  type ClusterChange,
  ClusterShell,
  type Connection,
  type Listener,
  type Logger,
  PORT_FRAME,
  type Transport,
  UniqueNode,
} from "@rollcall/membership";
import { isLoopback, nodeSituation, type RecordPart } from "@rollcall/membership/internal";
import { type Protection, protect, readAccessRules } from "../access/protection.js";
import type { AddressWatch } from "../address/address-watch.js";
import { type AddressOrigin, watchAddress } from "../address/own-address.js";
import { SelfAnnouncement } from "../address/self-announcement.js";
import { SharedAddress } from "../address/shared-address.js";
import type { UsedBackend } from "../backend/use-backend.js";
import { noLease } from "../lease/lease.js";
import type { NodeLeases } from "../lease/node-leases.js";
import type { ClusterSettings } from "../settings.js";
import { ClusterEvents } from "./cluster-events.js";
import { type Composition, compose, heapBytes } from "./composition.js";
import { RecentChanges } from "./recent-changes.js";

/** Time after which a node that is still joining logs why, in milliseconds. */
const LONG_JOINING_MS = 5_000;
/** A step of leaving that makes progress ends after so many times `stepTimeoutMs`, unless hooks may take longer. */
const LONGEST_STEP = 60;
/** The share of the time for leaving that one wait for the registry or for other nodes may take. */
const SHARE_OF_A_WAIT = 0.2;
/** The failures of a join that a running node with other credentials causes. */
const REFUSING = /^(UNAUTHENTICATED|CERTIFICATE_REFUSED|NOT_ADMITTED|HANDSHAKE_FAILED|TLS_.*)$/;
const ALONE_ADVICE = "start another node, or set settings.leadership.minimumMembers = 1 to run this one alone";
const LOOPBACK_ADVICE = 'other machines cannot reach the advertised loopback address: set settings.node.host = "auto"';

/** Why a system ended. */
export interface Termination {
  /**
   * `downed`: the cluster downed this node, even if `shutdown` was called afterwards. `left`: `leave` or `shutdown`
   * was called.
   */
  readonly reason: "left" | "downed";
  /** Number of singletons and entities whose states the node could not hand over. Missing if there are none. */
  readonly lostStates?: number;
}

/** What `gracefulShutdown` needs of a node. */
export interface Stopping {
  readonly logger: Logger;
  /** Whether the process is about to end. The node itself goes on as before. */
  isStopping: boolean;
  /** Resolves when the node has learned that it is down, if it is going to shut down for that. */
  readonly downed: Promise<void>;
  /** Whether the leave has given up a call or a hook of an actor. */
  hasCutActors(): boolean;
  /** Whether another member is up. */
  isSurvived(): boolean;
  /** Like `shutdown`, with a deadline. */
  leave(withinMs: number): Promise<void>;
}

/** The parts of one node. Connects them, starts them, and ends them in order. */
export class RunningNode {
  readonly self: UniqueNode;
  readonly settings: ClusterSettings;
  readonly transport: Transport;
  readonly actors: ActorHost;
  readonly shell: ClusterShell;
  readonly events: ClusterEvents;
  readonly changes: RecentChanges;
  readonly scheduler: JoinScheduler;
  readonly announcement: SelfAnnouncement;
  readonly sharedAddress: SharedAddress;
  readonly addressOrigin: AddressOrigin & { readonly listensOn: string };
  readonly addressWatch: AddressWatch | undefined;
  /** Undefined if the settings name no registry for leases. */
  readonly leases: NodeLeases | undefined;
  readonly backend: UsedBackend | undefined;
  /** @internal */
  readonly protection: Protection;
  readonly #termination = Promise.withResolvers<Termination>();
  /** Resolves when the node has ended and released its resources. Never rejects. */
  readonly terminated: Promise<Termination> = this.#termination.promise;
  readonly stopping: Stopping;
  readonly #downed = Promise.withResolvers<void>();
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Whether the listings are those of the backend. No other discovery may waive the generated secret. */
  readonly #listsBackend: boolean;
  readonly #listener: Listener;
  #ending: Promise<void> | undefined;
  #onDown: Timer | undefined;
  #reminder: Timer | undefined;
  #expelled = false;
  #stopped = false;

  /** Resolves when the node listens. */
  static async start(name: string, settings: ClusterSettings, backend?: UsedBackend): Promise<RunningNode> {
    const parts = { ...(await compose(settings, backend)), backend };
    const rules = await readAccessRules(settings, backend);
    // Connections that arrive before the system exists.
    const early: Connection[] = [];
    let accept = (connection: Connection): void => {
      early.push(connection);
    };
    const listen = () => {
      const { host, port, bindHost = host, bindPort = port } = settings.node;
      return parts.transport.listen({ host: bindHost, port: bindPort }, (connection) => accept(connection));
    };
    const listener = await listen().catch((error: Error) => {
      if (!backend?.mayChangePort || Object(error.cause).code !== "EADDRINUSE") throw error;
      settings.node.port = 0;
      return listen();
    });
    const { host, port } = settings.node;
    try {
      const self = new UniqueNode(name, host, port === 0 ? listener.port : port, parts.nodeId());
      parts.transport.identify?.(self);
      const leases = await createLeases(self, settings, parts);
      const watch = await watchAddress(settings, parts);
      const bound = { host: settings.node.bindHost ?? host, port: listener.port };
      const formation = leases?.formation;
      const record =
        backend?.record &&
        formation &&
        (await (
          await import("../backend/keep-record.js")
        ).keepRecord(backend.record, { self, bound, formation }, parts));
      const protection = await protect(self, settings, rules, parts, () => node.shell);
      const node: RunningNode = new RunningNode(
        self,
        settings,
        { ...parts, record },
        protection,
        listener,
        leases,
        watch,
      );
      accept = (connection) => (settings.client ? connection.destroy() : node.shell.accept(connection));
      for (const connection of early) accept(connection);
      node.#begin();
      return node;
    } catch (error) {
      // A part that the program replaced threw an error, so there is no system to handle connections.
      accept = (connection) => connection.destroy();
      for (const connection of early) connection.destroy();
      await listener.close();
      throw error;
    }
  }

  private constructor(
    self: UniqueNode,
    settings: ClusterSettings,
    parts: Composition & { readonly backend: UsedBackend | undefined; readonly record: RecordPart | undefined },
    protection: Protection,
    listener: Listener,
    leases: NodeLeases | undefined,
    addressWatch: AddressWatch | undefined,
  ) {
    const { clock, random, logger, transport } = parts;
    this.self = self;
    this.settings = settings;
    this.leases = leases;
    this.protection = protection;
    this.backend = parts.backend;
    this.addressWatch = addressWatch;
    this.transport = transport;
    this.#clock = clock;
    this.#logger = logger;
    this.#listener = listener;
    const isSurvived = () =>
      [...this.shell.core.table.members()].some((it) => it.status === "up" && it.node.id !== self.id);
    const downed = this.#downed.promise;
    const hasCutActors = () => (this.actors.running?.handover?.cutActors ?? 0) > 0;
    this.stopping = {
      logger,
      isStopping: false,
      downed,
      hasCutActors,
      isSurvived,
      leave: (withinMs) => this.shutdown(withinMs),
    };
    const listensOn = formatEndpoint({ host: settings.node.bindHost ?? self.host, port: listener.port });
    this.addressOrigin = { ...parts.addressOrigin, listensOn };
    const turns = new TurnScheduler(clock);
    this.changes = new RecentChanges(clock);
    this.actors = new ActorHost({
      self,
      settings: settings.actors,
      heapBytes,
      backend: this.backend,
      receptionist: settings.receptionist,
      singletons: settings.singletons,
      frameKind: PORT_FRAME,
      maxFrameBytes: settings.association.maxFrameBytes,
      maxWaitingBytes: settings.association.bufferedBytes,
      maxUnsentBytes: settings.association.maxUnsentBytes,
      fences: leases?.fences,
      clock,
      turns,
      random,
      // A hook or an interceptor that fails does so for each actor or call.
      logger: {
        ...logger,
        warn: (details, message) => this.shell.peerLog.warn(details, message),
        error: (details, message) => this.shell.peerLog.error(details, message),
      },
      reach: (peer) => this.shell.associations.reach(peer),
      // Actors gather the records of a turn in one frame.
      send: (peer, frame) => this.shell.associations.send(peer, frame, true),
      isConnected: (nodeId) => this.shell.associations.find(nodeId)?.writableConnection !== undefined,
      received: (nodeId) => this.shell.associations.find(nodeId)?.connection?.received,
      checkConnection: (nodeId) => this.shell.detector.check(nodeId),
      standing: (nodeId) => this.shell.standing(nodeId),
      hasLeft: (nodeId) => this.shell.leaving.hasLeft(nodeId),
      minorVersion: (nodeId) => this.shell.associations.find(nodeId)?.minorVersion ?? 0,
      toNode: (id, host, port) => this.shell.toNode(id, host, port),
      members: () => this.shell.core.table.members(),
      member: (nodeId) => this.shell.core.table.get(nodeId),
      isClient: settings.client === true,
      clients: () => this.shell.clients.nodes,
      client: (nodeId) => this.shell.clients.get(nodeId),
      leader: () => this.shell.core.leader,
      situation: () => this.situation,
      guard: () => this.shell.guard,
    });
    this.shell = new ClusterShell({
      self,
      settings,
      clock,
      random,
      transport,
      authentication: protection.authentication,
      formationObstacle: () => protection.access?.formationObstacle,
      logger,
      port: this.actors,
      client: settings.client
        ? { hasDiscovery: settings.discovery !== undefined, denial: () => this.#denial() }
        : undefined,
      downingLease: leases?.downing,
      formationLease: leases?.formation,
      record: parts.record,
      survivorsLease: leases?.survivors,
      listed: {
        hasUntried: () => this.scheduler.hasUntried,
        tryAll: () => this.scheduler.tryAll(),
        hasRefusing: () => this.#hasRefusing(),
      },
      listedAt: (nodeId) => this.sharedAddress.addressOf(nodeId),
      // Not in onChange: a listener of an earlier change may subscribe before that, and its snapshot has both changes.
      note: (change) => {
        this.changes.note(change, this.shell);
        this.events.publish(change);
      },
      onChange: (change) => this.#changed(change),
      onExpelled: (reason) => this.#expel(reason),
      ownsInstances: () => (this.actors.running?.handover?.instances ?? 0) > 0,
      sharedValues: {
        lease: settings.lease?.name ?? "not set",
        "actors.types": `[${settings.actors.types
          .map(({ name }) => name)
          .sort()
          .join(", ")}]`,
      },
    });
    const { core } = this.shell;
    const snapshot = () => ({ kind: "snapshot", membership: core.table.snapshot, leader: core.leader }) as const;
    this.events = new ClusterEvents(snapshot, settings.events.buffered, turns);
    this.#listsBackend = parts.discovery === this.backend?.database?.discovery;
    this.scheduler = parts.createScheduler({
      joiner: this.shell,
      membership: this.shell.servers ?? this.shell,
    });
    const announcer = settings.announce ? parts.announcer : undefined;
    const instance = {
      host: self.host,
      port: self.port,
      id: self.id,
      metadata: { system: self.system, ...protection.access?.metadata },
    };
    this.announcement = new SelfAnnouncement(announcer, instance, parts);
    this.sharedAddress = new SharedAddress(self, this.announcement, parts);
  }

  /** Whether the node has ended. */
  get isStopped(): boolean {
    return this.#stopped;
  }

  /** Why this node is not up, or that it is up. It is leaving as soon as `shutdown` is called. */
  get situation(): ReturnType<typeof nodeSituation> {
    const isLeaving = this.#ending !== undefined && !this.#expelled;
    return nodeSituation(
      this.shell.core,
      this.settings.leadership,
      this.#stopped,
      isLeaving,
      this.shell.servers?.problem,
    );
  }

  /** @throws ClusterError `NO_LEASE`, `INVALID_SETTING` or `SHUT_DOWN` */
  async acquireLease(name: string, signal: AbortSignal | undefined): Promise<HeldLease> {
    if (this.leases === undefined) throw noLease();
    return await this.leases.hold(name, signal);
  }

  /** Leaves the cluster gracefully and releases all resources. Idempotent. */
  shutdown(withinMs = Infinity): Promise<void> {
    // The reason stays `downed` if the program shuts down a downed node before its own delay has passed.
    this.#ending ??= detached(() => this.#end(this.#expelled ? "downed" : "left", withinMs));
    return this.#ending;
  }

  #begin(): void {
    this.shell.core.start();
    this.#logger.info({ node: this.self.toString() }, "listening");
    this.protection.access?.client?.start();
    this.announcement.start();
    this.leases?.start();
    this.addressWatch?.start();
    this.scheduler.start((listing) => {
      this.sharedAddress.listed(listing);
      if (this.#listsBackend) this.protection.access?.listed(listing);
      // Only announcements have node ids.
      this.shell.core.arbiter?.listed(
        listing.flatMap(({ id, metadata }) => (metadata?.system === this.self.system && id) || []),
      );
      if (this.settings.formation.stableMs > 0) this.shell.core.listingChanged();
    });
    this.#reminder = this.#clock.schedule(LONG_JOINING_MS, () => {
      if (this.shell.core.self?.status !== "joining") return;
      const join = this.sharedAddress.explain(true)?.message ?? this.scheduler.explain().situation.message;
      const { code, message: situation } = this.situation;
      const { host, bindHost = host } = this.settings.node;
      const alone = isLoopback(host) && !isLoopback(bindHost) ? LOOPBACK_ADVICE : ALONE_ADVICE;
      const advice = code === "NOBODY_FOUND" ? alone : undefined;
      this.#logger.warn({ situation, join, ...(advice && { advice }) }, "this node is not up yet");
    });
  }

  #denial(): string | undefined {
    return this.scheduler
      .explain()
      .endpoints.find(({ lastCode = "" }) => REFUSING.test(lastCode) || lastCode === "WRONG_CLUSTER")?.lastReason;
  }

  #hasRefusing(): boolean {
    return this.scheduler
      .explain()
      .endpoints.some(
        ({ id = "", lastCode = "" }) => REFUSING.test(lastCode) && !this.shell.core.arbiter?.isLockedOut(id),
      );
  }

  async #end(reason: Termination["reason"], withinMs = Infinity): Promise<void> {
    const { stepTimeoutMs } = this.settings.leave;
    const waitMs = Math.min(stepTimeoutMs, SHARE_OF_A_WAIT * withinMs);
    // States matter more than the last steps, which only spare the other nodes the detection of a failure.
    const actorsEndAt = this.#clock.now() + withinMs - waitMs / 4;
    this.#onDown?.cancel();
    this.#reminder?.cancel();
    this.addressWatch?.stop();
    this.leases?.leave();
    const withdrawn = this.#bounded("the announcement of settings.discovery", waitMs, () =>
      this.announcement.withdraw(),
    );
    await Promise.all([withdrawn, this.scheduler.stop()]);
    this.sharedAddress.stop();
    await this.actors.running?.untilMovable?.(actorsEndAt);
    if (actorsEndAt < Infinity) await this.actors.running?.beforeLeaving?.(actorsEndAt);
    const leaveActors = async (onProgress: () => void) => this.actors.running?.leave(onProgress, actorsEndAt);
    const onStall = () => this.actors.running?.stalled?.() ?? false;
    const windUp = () =>
      this.#bounded("the last responses of actors", stepTimeoutMs, leaveActors, onStall, actorsEndAt);
    if (this.settings.client) await windUp();
    else await this.shell.leaving.leave(waitMs, windUp);
    this.#stopped = true;
    this.actors.stop();
    const closed = this.#listener.close();
    this.shell.stop();
    this.protection.access?.stop();
    this.events.end();
    await this.leases?.workEnded();
    const release = () => Promise.all([closed, this.leases?.stop()]);
    await this.#bounded("connections, or the release of leases", waitMs, release);
    if (this.backend !== undefined) await this.#bounded("settings.backend", waitMs, () => this.#closeBackend());
    this.#logger.info({ node: this.self.toString(), reason }, "shut down");
    const lostStates = this.actors.running?.handover?.lostStates ?? 0;
    this.#termination.resolve(lostStates > 0 ? { reason, lostStates } : { reason });
  }

  async #closeBackend(): Promise<void> {
    try {
      await this.backend?.[Symbol.asyncDispose]();
    } catch (err) {
      this.#logger.warn({ err }, "cannot close settings.backend");
    }
  }

  #changed(change: ClusterChange): void {
    if (!this.settings.client) this.leases?.fences?.changed(change);
    this.actors.running?.changed(change);
    if (change.kind === "leadership") {
      this.#logger.info({ leader: change.to?.node.toString() }, "leader changed");
      return;
    }
    const node = change.member.node.toString();
    if (change.kind === "reachability")
      this.#logger.info({ node, reachability: change.member.reachability }, "reachability changed");
    else this.#logger.info({ node, from: change.from, to: change.to }, "member changed");
    const isSelf = change.member.node.id === this.self.id;
    if (isSelf && change.member.upNumber === 1 && change.member.status === "up")
      this.protection.access?.client?.founded();
    if (isSelf && change.kind === "membership" && change.to === "down") this.#expel("this node has been downed");
  }

  /** Runs `onDown` once after the cluster has downed this node, unless the node is already leaving. */
  #expel(reason: string): void {
    // Also a node that leaves has to stop what it owns.
    if (this.#ending !== undefined) this.shell.core.moveTo(this.self.id, "down");
    if (this.#expelled || this.#ending !== undefined) return;
    this.#expelled = true;
    const { action, delayMs } = this.settings.onDown;
    this.#logger.warn({ reason, action: typeof action === "function" ? "function" : action, delayMs }, "expelled");
    this.shell.core.moveTo(this.self.id, "down");
    void this.scheduler.stop();
    if (action === "none") return;
    if (action === "shutdown") this.#downed.resolve();
    this.#onDown = this.#clock.schedule(delayMs, () => {
      const failed = (error: unknown) => this.#logger.error({ err: error }, "settings.onDown.action failed");
      if (typeof action === "function") callSafely(action, failed);
      else this.#ending ??= this.#end("downed");
    });
  }

  /**
   * Waits for a step of leaving until it has made no progress for `withinMs`.
   *
   * @param onStall is called then, and returns whether to wait once more
   * @returns whether the step has ended
   */
  #bounded(
    waitedFor: string,
    withinMs: number,
    work: (onProgress: () => void) => Promise<unknown>,
    onStall = () => false,
    deadline = Infinity,
  ): Promise<boolean> {
    const longestHookMs = this.actors.running?.handover?.longestHookMs ?? 0;
    const latest =
      deadline < Infinity ? deadline : this.#clock.now() + Math.max(LONGEST_STEP * withinMs, longestHookMs);
    return new Promise((resolve) => {
      const alarm = new Alarm(this.#clock, (now) => {
        if (now < latest && onStall()) return onProgress();
        const details = { waitedFor, withinMs: Math.round(withinMs) };
        this.#logger.warn(details, "a step of leaving took too long; the node goes on with the next");
        end(false);
      });
      const end = (isDone: boolean) => {
        alarm.stop();
        resolve(isDone);
      };
      const done = () => end(true);
      const onProgress = () => alarm.ringAt(Math.min(this.#clock.now() + withinMs, latest));
      onProgress();
      work(onProgress).then(done, done);
    });
  }
}

/** Loaded only if the settings name a registry for leases. */
async function createLeases(
  self: UniqueNode,
  settings: ClusterSettings,
  { clock, logger, random }: Composition,
): Promise<NodeLeases | undefined> {
  if ((settings.lease ?? settings.downing.lease ?? settings.formation.lease) === undefined) return undefined;
  const { NodeLeases } = await import("../lease/node-leases.js");
  return new NodeLeases({ self, settings, clock, logger, random });
}

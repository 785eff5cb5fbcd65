import type { Clock, Timer } from "@rollcall/core";
import { callSafely, DeadlineTimer, detached } from "@rollcall/core/internal";
import type { Listener, Logger } from "@rollcall/membership/internal";
import type { Composition } from "./composition.js";
import type { NodeParts } from "./node-parts.js";

/** A step of leaving that makes progress ends after so many times `stepTimeoutMs`, unless hooks may take longer. */
const LONGEST_STEP = 60;
/** The share of the time for leaving that one wait for the registry or for other nodes may take. */
const SHARE_OF_A_WAIT = 0.2;
const UNHANDLED_ADVICE =
  "add gracefulShutdown(system) from @rollcall/cluster/shutdown, or enableGracefulShutdown(app) in NestJS. " +
  "The process then exits with code 1, and its supervisor restarts it. Without a supervisor, pass the option restart";

/** Why a system ended. */
export interface Termination {
  /**
   * `downed`: the cluster downed this node, even if `shutdown` was called afterwards. `left`: `leave` or `shutdown`
   * was called.
   */
  readonly reason: "left" | "downed";
  /**
   * Number of singletons and entities whose states the node could not hand over, or whose `onStop` has lost its writes.
   * Missing if there are none.
   */
  readonly lostStates?: number;
}

/** Ends the parts of a node in order, when the program shuts the node down or the cluster has downed it. */
export class NodeEnding {
  readonly #termination = Promise.withResolvers<Termination>();
  readonly terminated: Promise<Termination> = this.#termination.promise;
  readonly #downed = Promise.withResolvers<void>();
  readonly downed: Promise<void> = this.#downed.promise;
  readonly #node: NodeParts;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #listener: Listener;
  readonly #onBegin: () => void;
  #ending: Promise<void> | undefined;
  #onDown: Timer | undefined;
  #expelled = false;
  #stopped = false;

  /** @param onBegin is called before the first part ends */
  constructor(node: NodeParts, { clock, logger }: Composition, listener: Listener, onBegin: () => void) {
    this.#node = node;
    this.#clock = clock;
    this.#logger = logger;
    this.#listener = listener;
    this.#onBegin = onBegin;
  }

  /** Whether the node ends at the request of the program. */
  get isLeaving(): boolean {
    return this.#ending !== undefined && !this.#expelled;
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  shutdown(withinMs: number): Promise<void> {
    // The reason stays `downed` if the program shuts down a downed node before its own delay has passed.
    this.#ending ??= detached(() => this.#end(this.#expelled ? "downed" : "left", withinMs));
    return this.#ending;
  }

  /** Runs `onDown` once after the cluster has downed this node, unless the node is already leaving. */
  expel(reason: string, isAtOnce = false): void {
    // Mark a leaving node as down too, so that it stops its singletons and entities at once.
    if (this.#ending !== undefined) this.#node.shell.core.moveTo(this.#node.self.id, "down");
    if (this.#expelled || this.#ending !== undefined) return;
    this.#expelled = true;
    const { action } = this.#node.settings.onDown;
    const delayMs = isAtOnce ? 0 : this.#node.settings.onDown.delayMs;
    const details = { reason, action: typeof action === "function" ? "function" : action, delayMs };
    const cause = this.#node.shell.guard.loop?.describeLongBlock();
    this.#logger.warn({ ...details, ...(cause && { cause }) }, "expelled");
    this.#node.shell.core.moveTo(this.#node.self.id, "down");
    void this.#node.scheduler.stop();
    this.#node.fatalLoss.stop();
    if (action === "none") return;
    if (action === "shutdown") this.#downed.resolve();
    this.#onDown = this.#clock.schedule(delayMs, () => {
      const failed = (error: unknown) => this.#logger.error({ err: error }, "settings.onDown.action failed");
      if (typeof action === "function") callSafely(action, failed);
      else this.#ending ??= this.#end("downed").then(() => this.#reportUnhandled());
    });
  }

  #reportUnhandled(): void {
    if (this.#node.stopping.isEndHandled) return;
    this.#logger.error({ advice: UNHANDLED_ADVICE }, "this node was downed, and nothing in the program brings it back");
  }

  /**
   * 1. After its tasks, the node withdraws its announcement, stops joining, and waits until its instances can move.
   * 2. The node becomes `leaving`. It still handles calls, but refuses new nodes.
   * 3. When the leader has seen that, the node hands over its instances, and its actors finish their calls.
   * 4. The node tells each member that it has handled its last call, and becomes `down`.
   * 5. When the leader has seen that, the node closes its connections and timers. The leader removes the member.
   */
  async #end(reason: Termination["reason"], totalMs = Infinity): Promise<void> {
    const { actors, addressWatch, announcement, backend, events, leases, protection } = this.#node;
    const { scheduler, self, settings, sharedAddress, sharedService, shell } = this.#node;
    const { stepTimeoutMs } = settings.leave;
    const deadline = this.#clock.now() + totalMs;
    this.#onDown?.cancel();
    this.#onBegin();
    const mayWait = reason === "left" && !this.#node.stopping.isDevelopment;
    const tasks = mayWait ? actors.running?.finishTasks(deadline) : undefined;
    if (tasks !== undefined) await tasks;
    const withinMs = Math.max(0, deadline - this.#clock.now());
    const waitMs = Math.min(stepTimeoutMs, SHARE_OF_A_WAIT * withinMs);
    // Give the handover of states nearly all the time. The later steps only save the peers a failure detection.
    const actorsEndAt = deadline - waitMs / 4;
    addressWatch?.stop();
    this.#node.fatalLoss.stop();
    sharedService.stop();
    leases?.leave();
    const withdrawn = this.#bounded("the announcement of settings.discovery", waitMs, () => announcement.withdraw());
    await Promise.all([withdrawn, scheduler.stop()]);
    sharedAddress.stop();
    await actors.running?.untilMovable(actorsEndAt);
    if (actorsEndAt < Infinity) await actors.running?.beforeLeaving(actorsEndAt);
    const leaveActors = async (onProgress: () => void, latest: number) =>
      actors.running?.leave(onProgress, actorsEndAt, stepTimeoutMs, latest);
    const onStall = () => actors.running?.stalled() ?? false;
    const windUp = () =>
      this.#bounded("the last responses of actors", stepTimeoutMs, leaveActors, onStall, actorsEndAt);
    if (settings.client) await windUp();
    else await shell.leaving.leave(waitMs, windUp);
    this.#stopped = true;
    actors.stop();
    const closed = this.#listener.close();
    if (reason === "left" && backend?.record)
      await this.#bounded("the member list in the registry", waitMs, () => shell.leaveRecord());
    shell.stop();
    protection.access?.stop();
    events.end();
    await leases?.workEnded();
    const release = () => Promise.all([closed, leases?.stop()]);
    await this.#bounded("connections, or the release of leases", waitMs, release);
    if (backend !== undefined) await this.#bounded("settings.backend", waitMs, () => this.#closeBackend());
    this.#logger.info({ node: self.toString(), reason }, "shut down");
    const lostStates = actors.running?.handover.lostStates ?? 0;
    this.#termination.resolve(lostStates > 0 ? { reason, lostStates } : { reason });
  }

  async #closeBackend(): Promise<void> {
    try {
      await this.#node.backend?.[Symbol.asyncDispose]();
    } catch (err) {
      this.#logger.warn({ err }, "cannot close settings.backend");
    }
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
    work: (onProgress: () => void, latest: number) => Promise<unknown>,
    onStall = () => false,
    deadline = Infinity,
  ): Promise<boolean> {
    const longestHookMs = this.#node.actors.running?.handover.longestHookMs ?? 0;
    const latest =
      deadline < Infinity ? deadline : this.#clock.now() + Math.max(LONGEST_STEP * withinMs, longestHookMs);
    return new Promise((resolve) => {
      const timer = new DeadlineTimer(this.#clock, (now) => {
        if (now < latest && onStall()) return onProgress();
        const details = { waitedFor, withinMs: Math.round(withinMs) };
        this.#logger.warn(details, "a step of leaving took too long; the node goes on with the next");
        end(false);
      });
      const end = (isDone: boolean) => {
        timer.stop();
        resolve(isDone);
      };
      const done = () => end(true);
      const onProgress = () => timer.ringAt(Math.min(this.#clock.now() + Math.max(1, withinMs), latest));
      onProgress();
      work(onProgress, latest).then(done, done);
    });
  }
}

import { DeadlineTimer, detached } from "@rollcall/core/internal";
import type { ActorServices } from "../../../kernel/index.js";
import type { StoreQueue } from "../../io/store-queue.js";
import { Preparation, type PreparationContext } from "./preparation.js";
import {
  afterReplacements,
  choose,
  formatOffer,
  type Offer,
  offersKey,
  parseOffer,
  storeIdOf,
  type Tag,
  tagOf,
  usableTagOf,
} from "./store-offers.js";
import type { StoreProofs } from "./store-proofs.js";

/**
 * How long the first load waits for other hosts to say or confirm which database they have, in milliseconds. It then
 * goes ahead, unless a difference is known.
 */
const WAIT_MS = 2_000;
/** The pause after a failed attempt to identify the store, or to prove that it is the cluster's. In milliseconds. */
const RETRY_MS = 1_000;
/** How often a node checks its store again while the store is known not to be the cluster's, in milliseconds. */
const PROVE_EVERY_MS = 5_000;

export interface StoreAgreementContext extends PreparationContext {
  readonly services: ActorServices;
  readonly requests: StoreQueue;
  readonly proofs: StoreProofs;
  /**
   * The key of this node's tenure in the store. It makes the name (`Tag`) unique under which the node first gossips its
   * database. The node's id would not do: the node can have two store objects, of which one is a copy of the other.
   */
  readonly tenure: string;
  /** The name of the type, singleton or job. */
  readonly tenant: string;
  /**
   * Whether this store is the backend's database, which holds the access record that has admitted this node to the
   * cluster. The node then knows that it has the right address.
   */
  readonly hasAccessRecord?: boolean;
  /**
   * Called when this node begins to leave its keys to other hosts because it has another database, and when that ends.
   * See {@link StoreAgreement.isCordoned}.
   */
  readonly onCordoned: () => void;
  /**
   * Called when an actor is about to load. Has to call {@link StoreAgreement.want} for all types of the store, so that
   * the hosts settle on their database with one message.
   */
  readonly onWanted: () => void;
}

/**
 * Makes sure that this node has the same database for a type, a singleton or a job as its other hosts.
 *
 * A lock only excludes nodes that use the same database. A host with a wrong address, or with a restored copy, would
 * lock shards unhindered, and give its keys a second state. So each host gossips which database it has, and all hosts
 * choose one database from these offers by the same rule (`store-offers.ts`). A copy has the identity of its original,
 * so a host also proves that another host sees its writes (`StoreProofs`, which asks through `IdentityProbes`).
 * `Preparation` leaves the keys on the other hosts meanwhile.
 *
 * What has to stay true: no actor loads before {@link isAgreed} is set, and a node that is known to have another
 * database loads nothing. The first load waits for a missing offer or proof for at most `WAIT_MS`.
 *
 * The right database is the one that the cluster already uses. If all hosts have only just started, they choose the
 * database whose identity was written first. If the last host with the right database leaves, calls fail with
 * `STORE_UNAVAILABLE`. Only hosts that use their backend's database choose again then (see `#choose`).
 *
 * With the store of a backend, each readiness probe makes an idle node check its database, and the next probe has the
 * result. With another store, an idle node notices a change at its next call, or when a new host starts.
 */
export class StoreAgreement {
  /**
   * Describes how this node's database differs from that of the other hosts. While it is set, the node loads nothing.
   */
  problem: string | undefined;
  /**
   * Whether this node leaves its keys to other hosts: it has the wrong database, and a host with the right one can take
   * them.
   */
  isCordoned = false;
  /** Whether the hosts have settled on this node's database, so that actors may load from it. */
  isAgreed = false;
  readonly #context: StoreAgreementContext;
  readonly #timer: DeadlineTimer;
  readonly #preparation: Preparation;
  readonly #unwatch: () => void;
  #own: Tag | undefined;
  /**
   * The tag of the database that the cluster uses for the type. Once an actor has loaded on any host, the choice
   * normally stays. `#choose` has the exceptions: a database that was replaced, and the store of a backend.
   */
  #expected: Tag | undefined;
  #isSettled = false;
  /**
   * Whether this node's database is only a copy of the cluster's: it has the same identity, but a host of the cluster's
   * database has not seen what this node has written.
   */
  #isCopy = false;
  #lastAttempt: "succeeded" | "running" | "failed" = "succeeded";
  #nextAttemptAt = -Infinity;
  #wantedAt = Infinity;
  #waiting: PromiseWithResolvers<void> | undefined;
  #advertised: { readonly text: string | undefined; readonly end?: () => void } = { text: undefined };
  #isStopped = false;

  constructor(context: StoreAgreementContext) {
    const { services, tenant } = context;
    this.#context = context;
    this.#preparation = new Preparation(context, services.node.clock.now());
    this.#timer = new DeadlineTimer(services.node.clock, (now) => this.#review(now));
    this.#unwatch = services.onAdvertised(offersKey(tenant), () => this.reviewSoon());
    this.#advertise({ kind: "asking" });
    void services.caughtUp().then(() => this.reviewSoon());
    this.reviewSoon();
  }

  awaits(storeId: string): boolean {
    return this.problem !== undefined && this.#expected !== undefined && storeIdOf(this.#expected) === storeId;
  }

  /**
   * Waits until the hosts have settled on this node's database, so that actors may load.
   *
   * @throws Error that names the stores, if this node has another database
   */
  async agree(): Promise<void> {
    const { requests, services } = this.#context;
    const { clock } = services.node;
    if (requests.store.id === undefined) await this.#context.proofs.sign();
    this.#context.onWanted();
    this.#waiting ??= Promise.withResolvers();
    const { promise } = this.#waiting;
    this.#review(clock.now());
    await promise;
  }

  /**
   * Makes the hosts' choice of the database final as soon as possible, because an actor of this node is about to load.
   * Until then, a host that starts with an older database can still change the choice.
   */
  want(): void {
    if (this.#wantedAt < Infinity) return;
    this.#wantedAt = this.#context.services.node.clock.now();
    this.reviewSoon();
  }

  stop(): void {
    this.#isStopped = true;
    this.#unwatch();
    this.#timer.stop();
    this.#advertise(undefined);
    this.#endWaiting("this node no longer hosts it");
  }

  /** Schedules a new comparison of this node's database with the databases that the other hosts gossip. */
  reviewSoon(): void {
    this.#timer.ringBy(this.#context.services.node.clock.now());
  }

  #review(now: number): void {
    const { requests, services, tenant } = this.#context;
    const { self } = services.node;
    const { id, refusal } = requests.store;
    if (this.#isStopped) {
      this.#endWaiting("this node no longer hosts it");
      return;
    }
    if (refusal !== undefined) this.#preparation.end();
    const texts = [...services.advertised(offersKey(tenant))].filter(([nodeId]) => nodeId !== self.id);
    const others = new Map(texts.map(([nodeId, text]) => [nodeId, parseOffer(text)]));
    if (!this.isAgreed && [...others.values()].some(({ kind }) => kind === "used")) this.#preparation.needed();
    if (id === undefined) {
      if (this.#lastAttempt === "failed") this.#advertise(undefined);
      this.#attempt(now, RETRY_MS, () => this.#context.proofs.sign());
      return;
    }
    if (this.#own === undefined || storeIdOf(this.#own) !== id) this.#own = tagOf(id, this.#context.tenure);
    if (refusal !== undefined && this.problem === undefined) {
      this.#withdraw(this.#own, [...others.values()], refusal);
      this.#verify(now);
      return;
    }
    const { isSettled, tag } = this.#choose(this.#own, [...others.values()]);
    const wantedAt = this.#wantedAt;
    const hasWaited = now >= wantedAt + WAIT_MS;
    const isComplete = hasWaited || ![...others.values()].some(({ kind }) => kind === "asking");
    this.#expected = tag;
    this.#isSettled = isSettled || (isComplete && wantedAt <= now);
    const users = [...others].filter(([, offer]) => usableTagOf(offer) === tag);
    const user = users[Math.floor(services.node.random() * users.length)]?.[0];
    const isSameId = storeIdOf(tag) === id;
    if (isSameId && user === undefined && !this.#isCopy) this.#own = tag;
    if (this.#own === tag) this.#isCopy = false;
    else this.#compare(now, tag, isSameId, user);
    // While another host reports a different database, check that this node's database has not been replaced. An idle
    // node would not notice that by itself.
    const isDisputed = [...others.values()].some(({ kind }) => kind === "refused" || kind === "differs");
    if (isDisputed && this.#own === tag) this.#verify(now);
    this.#noteProblem(isSameId && !this.#isCopy ? undefined : this.#describe(tag, user));
    // Give this node's keys away only if another host can take them. Without another host, callers would wait in vain,
    // and not learn why.
    this.#setCordoned(this.problem !== undefined && user !== undefined);
    if (this.problem !== undefined) this.#preparation.end();
    else if (this.#own === tag) this.#preparation.identified(now, others.size === 0);
    this.isAgreed = this.#isSettled && this.problem === undefined && (this.#own === tag || hasWaited);
    this.#offer(this.#own, tag, user);
    if (this.isAgreed || this.problem !== undefined) this.#endWaiting(this.problem);
    else if (!hasWaited) this.#timer.ringBy(wantedAt + WAIT_MS);
  }

  /** Finds out whether this node has the database with the chosen tag. @param user a host that uses that database */
  #compare(now: number, tag: string, isSameId: boolean, user: string | undefined): void {
    if (!isSameId) this.#attempt(now, PROVE_EVERY_MS, () => this.#context.proofs.sign());
    else if (user !== undefined)
      this.#attempt(now, this.#isCopy ? PROVE_EVERY_MS : RETRY_MS, () => this.#prove(user, tag));
  }

  /** Tells the other hosts which database this node has. */
  #offer(own: string, tag: string, user: string | undefined): void {
    const { node } = this.#context.services;
    // Do not gossip the name (tag) of this node's database while it may still change, because each change costs a
    // message to every member. It may change while a joining node knows no other host, and while the node proves that
    // it has their database.
    const isUnaware = user === undefined && node.member(node.self.id)?.status === "joining";
    const mayChangeTag = !this.isAgreed && (isUnaware || (own !== tag && this.#lastAttempt === "running"));
    if (this.problem !== undefined) this.#advertise(this.#isSettled ? { kind: "refused", tag } : { kind: "differs" });
    else if (!mayChangeTag) this.#advertise({ kind: this.#isSettled && own === tag ? "used" : "offered", tag: own });
  }

  #choose(ownTag: Tag, others: readonly Offer[]): { readonly tag: Tag; readonly isSettled: boolean } {
    const offered: Offer = { kind: "offered", tag: ownTag };
    const tag = this.#expected as Tag;
    const own: Offer = this.#isSettled ? { kind: this.problem === undefined ? "used" : "refused", tag } : offered;
    // If this is the backend's database, which has admitted this node to the cluster, the node has the right address.
    // So choose only among the databases that some host can use, and forget one that has no users left.
    const offers =
      this.#context.hasAccessRecord && !this.#isCopy
        ? [own.kind === "refused" ? offered : own, ...others].filter(usableTagOf)
        : afterReplacements([own, ...others]);
    return choose(offers) as { tag: Tag; isSettled: boolean };
  }

  /**
   * Handles a store whose address now leads to another database than before, or to an empty one: tells the other hosts,
   * and fails the waiting loads. This node's memory does not fit the new database, so only a new process can use it.
   */
  #withdraw(tag: Tag, others: readonly Offer[], refusal: Error): void {
    const { replacedBy } = this.#context.requests.store;
    this.#advertise({ kind: "refused", tag, replacedBy });
    this.#setCordoned(others.map(usableTagOf).some((other) => other !== undefined && storeIdOf(other) === replacedBy));
    this.#endWaiting(refusal.message);
  }

  #verify(now: number): void {
    this.#context.requests.verify();
    this.#timer.ringBy(now + RETRY_MS);
  }

  #attempt(now: number, everyMs: number, attempt: () => Promise<unknown>): void {
    if (this.#lastAttempt === "running") return;
    if (now < this.#nextAttemptAt) {
      this.#timer.ringBy(this.#nextAttemptAt);
      return;
    }
    this.#lastAttempt = "running";
    const end = (hasFailed: boolean) => {
      if (hasFailed) this.#preparation.failed();
      const isDone = !hasFailed && this.problem === undefined;
      this.#lastAttempt = hasFailed ? "failed" : "succeeded";
      this.#nextAttemptAt = isDone ? now : now + everyMs;
      this.reviewSoon();
    };
    // Ignore the error, because the next review tries again. `StoreQueue` has logged a failed request to the store. A
    // host that has not responded to a proof is not logged.
    detached(attempt).then(
      () => end(false),
      () => end(true),
    );
  }

  async #prove(host: string, tag: Tag): Promise<void> {
    const verdict = await this.#context.proofs.prove(tag, host, this.#context.tenant);
    if (verdict === "same") this.#own = tag;
    if (verdict === "copy") this.#isCopy = true;
  }

  #describe(tag: Tag, host: string | undefined): string {
    const { requests, services, tenant } = this.#context;
    const other = `${(host !== undefined && services.node.member(host)?.node) || "the cluster"}`;
    const why =
      storeIdOf(tag) === requests.store.id
        ? "one is a copy of the other"
        : `its identity is ${requests.store.id}, and that one's ${storeIdOf(tag)}`;
    const advice = "Give all hosts the same one. To change it, stop all of them first";
    return `${requests.name} is another database than the one that ${other} uses for ${tenant}: ${why}. ${advice}`;
  }

  #noteProblem(problem: string | undefined): void {
    const { requests, services, tenant } = this.#context;
    const details = { store: requests.name, type: tenant };
    if (problem !== undefined && this.problem === undefined) {
      const what = "this node has another database than the other hosts of a type, so it takes no keys";
      services.node.logger.error({ ...details, err: new Error(`${problem}.`) }, what);
    } else if (problem === undefined && this.problem !== undefined) {
      services.node.logger.info(details, "this node has the same database as the other hosts again");
    }
    this.problem = problem;
  }

  #setCordoned(isCordoned: boolean): void {
    if (isCordoned === this.isCordoned) return;
    this.isCordoned = isCordoned;
    this.#context.onCordoned();
  }

  #endWaiting(problem: string | undefined): void {
    if (problem === undefined) this.#waiting?.resolve();
    else this.#waiting?.reject(new Error(problem));
    this.#waiting = undefined;
  }

  #advertise(offer: Offer | undefined): void {
    const { services, tenant } = this.#context;
    const text = offer && formatOffer(offer);
    const before = this.#advertised;
    if (text === before.text) return;
    this.#advertised = text === undefined ? { text } : { text, end: services.advertise(offersKey(tenant), text) };
    before.end?.();
  }
}

/**
 * Warns once if this node hosts a type without a store, and other hosts have one. That is allowed while a rolling
 * restart adds or removes a store.
 *
 * @returns a function that must be called when this node no longer hosts the type
 */
export function warnOfStoredHosts(services: ActorServices, tenant: string): () => void {
  let hasWarned = false;
  const check = () => {
    if (hasWarned || services.advertised(offersKey(tenant)).size === 0) return;
    hasWarned = true;
    const what =
      "other hosts of a type have a store and this node has none, so its actors miss their values and alarms";
    services.node.logger.warn({ type: tenant }, `${what}. Give all hosts the same store`);
  };
  check();
  return services.onAdvertised(offersKey(tenant), check);
}

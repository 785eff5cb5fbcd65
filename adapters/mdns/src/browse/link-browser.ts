import type { Clock, Timer } from "@rollcall/core";
import type { Message, Peer, Question } from "../dns/message.js";
import { isWritableHost, isWritableInstance, sameName } from "../dns/names.js";
import { packQuery } from "../dns/pack.js";
import { readTxt } from "../dns/txt.js";
import type { Link } from "../net/network.js";
import { QuerySchedule } from "./query-schedule.js";
import { IMMINENT_MS, Resolver } from "./resolver.js";
import { type FoundInstance, ServiceCache, type ServiceCacheOptions } from "./service-cache.js";

export interface LinkBrowserOptions extends ServiceCacheOptions {
  readonly link: Link;
  readonly clock: Clock;
  /** Called when the instances may have changed. */
  readonly onChange: () => void;
}

/** Minimum interval between runs, each of which scans the whole cache. */
const REST_MS = 20;
/** After this many unanswered queries for a record, the instance is listed without it, or reported as unreachable. */
const MAX_QUERIES = 2;

/**
 * Continuous querying for one service on one link (RFC 6762 section 5.2): it queries, caches the answers for their TTL,
 * and refreshes them before they expire.
 */
export class LinkBrowser {
  readonly #options: LinkBrowserOptions;
  readonly #cache: ServiceCache;
  readonly #schedule: QuerySchedule;
  readonly #resolver: Resolver;
  readonly #browse: Question;
  #timer: { readonly at: number; readonly timer: Timer } | undefined;
  #restUntil = Number.NEGATIVE_INFINITY;
  #stopped = false;

  constructor(options: LinkBrowserOptions) {
    this.#options = options;
    this.#browse = { name: options.type, type: "PTR" };
    this.#cache = new ServiceCache(options);
    this.#schedule = new QuerySchedule(options.random);
    this.#resolver = new Resolver(options.random);
    this.restart();
  }

  get link(): Link {
    return this.#options.link;
  }

  /** Restarts the query intervals and keeps the cache. */
  restart(): void {
    this.#schedule.restart(this.#options.clock.now());
    this.#arm();
  }

  received(message: Message, from: Peer): void {
    if (this.#stopped) return;
    const now = this.#options.clock.now();
    if (message.kind === "query") {
      if (from.port === this.link.port) this.#otherQuery(message, now);
    } else if (this.#cache.take(message, now)) {
      this.#resolver.recordsReceived(now);
      this.#options.onChange();
    }
    this.#arm();
  }

  /** Instances that are reachable, or whose host has no address after several queries. */
  *instances(): Generator<FoundInstance> {
    for (const instance of this.#cache.instances()) if (this.#isComplete(instance)) yield instance;
  }

  /** The instances that have sent a goodbye. They are listed for one more second. */
  get leaving(): FoundInstance[] {
    const names = this.#cache.records.leaving(this.#options.type);
    return names.size === 0 ? [] : [...this.instances()].filter(({ name }) => names.has(name));
  }

  /** Whether records of an instance are still being queried. */
  get isResolving(): boolean {
    return [...this.#cache.instances()].some((instance) => !this.#isComplete(instance));
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.timer.cancel();
    this.#timer = undefined;
  }

  #isComplete({ name, srv, txt, addresses }: FoundInstance): boolean {
    const isAsked = (of: string, ...types: string[]) =>
      types.every((type) => this.#resolver.asked({ name: of, type }) >= MAX_QUERIES);
    if (srv === undefined || (txt === undefined && !isAsked(name, "TXT"))) return false;
    return addresses.length > 0 || readTxt(txt ?? []).host !== undefined || isAsked(srv.target, "A", "AAAA");
  }

  #otherQuery(message: Message, now: number): void {
    const known = message.answers.every((answer) => this.#cache.records.has(answer));
    if (message.truncated || !known) return;
    for (const question of message.questions.filter(({ unicast }) => !unicast)) {
      this.#cache.records.asked(question, now);
      this.#resolver.otherQuery(question, now);
      const ours = question.type === "PTR" && sameName(question.name, this.#browse.name);
      if (ours && this.#schedule.nextAt - now <= IMMINENT_MS) this.#schedule.asked(now);
    }
  }

  #work(): void {
    const now = this.#options.clock.now();
    const expired = this.#cache.records.expire(now);
    const questions = this.#cache.records.refresh(now);
    if (this.#schedule.nextAt <= now) {
      this.#schedule.asked(now);
      questions.push(this.#browse);
    }
    // Expired records are queried once more, after a random delay that spreads the hosts' queries.
    if (expired) this.#resolver.recordsReceived(now);
    const looking = this.#resolver.nextAt <= now;
    const missing = looking ? this.#resolver.questions(this.#cache.missing(), now) : [];
    this.#ask([...questions, ...missing], now);
    this.#arm();
    // Unanswered queries can complete an instance, too; see `MAX_QUERIES`.
    if (expired || missing.length > 0) this.#options.onChange();
  }

  #ask(questions: readonly Question[], now: number): void {
    const { type, link } = this.#options;
    const ofInstances = questions.filter((question) => question.type === "SRV" || question.type === "TXT");
    const ofHosts = questions.filter((question) => question.type === "A" || question.type === "AAAA");
    const writable = ofInstances.filter(({ name }) => isWritableInstance(name, type));
    // The codec cannot write some names. A browsing query without known answers makes responders add their records.
    const withoutKnown = writable.length < ofInstances.length;
    const open = withoutKnown || questions.some((question) => question.type === "PTR") ? this.#browse : undefined;
    const known = open && !withoutKnown ? this.#cache.records.knownAnswers(open, now) : [];
    const messages = packQuery(
      [...writable, ...ofHosts.filter(({ name }) => isWritableHost(name))],
      open,
      known.filter((record) => record.type === "PTR" && isWritableInstance(record.data, type)),
    );
    for (const message of messages) void link.send(message);
  }

  #arm(): void {
    if (this.#stopped) return;
    const { clock } = this.#options;
    const dueAt = Math.min(this.#cache.records.nextAt, this.#schedule.nextAt, this.#resolver.nextAt);
    const at = Math.max(dueAt, this.#restUntil);
    if (this.#timer?.at === at) return;
    this.#timer?.timer.cancel();
    const work = () => {
      this.#timer = undefined;
      this.#restUntil = clock.now() + REST_MS;
      this.#work();
    };
    // Rounded up, because a timer that fires a fraction too early would find nothing to do.
    this.#timer = { at, timer: clock.schedule(Math.max(0, Math.ceil(at - clock.now())), work) };
  }
}

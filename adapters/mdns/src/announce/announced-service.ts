import type { Clock, Random } from "@rollcall/core";
import type { DnsRecord, Message, Peer } from "../dns/message.js";
import { recordKey, setKey } from "../dns/rdata.js";
import type { Link } from "../net/network.js";
import { type InstanceDescription, type OwnRecords, ownRecords } from "./own-records.js";
import { Prober } from "./prober.js";
import { Responder } from "./responder.js";

/** This many conflicts within this time, in milliseconds, delay each further attempt (RFC 6762 section 8.1). */
const MANY_CONFLICTS = 15;
const MANY_WITHIN_MS = 10_000;
const SLOW_PAUSE_MS = 5000;

export interface AnnouncedServiceOptions {
  readonly description: InstanceDescription;
  readonly clock: Clock;
  readonly random: Random;
  /** Called when a link has announced or left, which may change `isAnnounced`. */
  readonly onProgress: () => void;
  /** Called with the new name after a conflict. */
  readonly onRenamed: (name: string) => void;
}

interface LinkState {
  readonly link: Link;
  records: OwnRecords;
  prober?: Prober;
  /** Set once the names are claimed. */
  responder?: Responder;
}

/**
 * Announces one instance on all links: it probes for the name, answers queries, defends the name, and takes another
 * after a conflict. The name is the same on every link.
 */
export class AnnouncedService {
  #options: AnnouncedServiceOptions;
  readonly #links = new Map<string, LinkState>();
  readonly #ours = new Set<string>();
  #attempt = 1;
  /** Times of recent conflicts. */
  #conflicts: number[] = [];
  /** Set after too many conflicts, until a name is claimed. */
  #isSlow = false;
  #withdrawn = false;

  constructor(options: AnnouncedServiceOptions) {
    this.#options = options;
  }

  /** Whether the instance is announced on every link by which it is reachable, and on at least one. */
  get isAnnounced(): boolean {
    return this.#links.size > 0 && [...this.#links.values()].every(({ responder }) => responder !== undefined);
  }

  /** The published addresses of all links. */
  get addresses(): string[] {
    const all = [...this.#links.values()].flatMap(({ records }) => records.addresses.map(({ data }) => data));
    return [...new Set(all)];
  }

  /** Probes and announces on a new or changed link. */
  linkUp(link: Link): void {
    this.linkDown(link);
    const records = ownRecords(this.#options.description, this.#attempt, link);
    // Without an address the instance would be listed as unreachable. An address may be assigned later.
    if (this.#withdrawn || records.addresses.length === 0) return;
    const state: LinkState = { link, records };
    this.#links.set(link.key, state);
    this.#probe(state);
  }

  linkDown(link: Link): void {
    const state = this.#links.get(link.key);
    if (state === undefined) return;
    stop(state);
    this.#links.delete(link.key);
    this.#collectOurs();
    this.#options.onProgress();
  }

  received(link: Link, message: Message, from: Peer): void {
    const state = this.#links.get(link.key);
    if (state === undefined) return;
    const { prober, responder } = state;
    if (responder === undefined) {
      prober?.received(message);
    } else if (message.kind === "query") {
      responder.query(message, from);
    } else if ([...message.answers, ...message.additionals].some((record) => this.#contradicts(record, state))) {
      // Probing again settles the conflict: the other owner answers the probe, or probes too and one of them wins.
      this.#probe(state, this.#pauseAfterConflict());
    } else {
      responder.response(message);
    }
  }

  /** Announces another TXT record. The name stays, so it needs no probes (RFC 6762 section 8.4). */
  update(txt: InstanceDescription["txt"]): void {
    this.#options = { ...this.#options, description: { ...this.#options.description, txt } };
    for (const state of this.#links.values()) {
      if (state.responder === undefined) {
        this.#probe(state);
        continue;
      }
      stop(state);
      state.records = ownRecords(this.#options.description, this.#attempt, state.link);
      this.#won(state);
    }
    this.#collectOurs();
  }

  /** Sends a goodbye on every link where the instance was announced, and stops answering. */
  async withdraw(): Promise<void> {
    this.#withdrawn = true;
    const states = [...this.#links.values()];
    // All responders stop before the first goodbye, which another link could receive and correct.
    this.#links.clear();
    for (const state of states) stop(state);
    await Promise.all(states.map(({ responder }) => responder?.goodbye()));
  }

  #probe(state: LinkState, pauseMs = 0): void {
    stop(state);
    const { clock, random, description } = this.#options;
    delete state.responder;
    state.records = ownRecords(description, this.#attempt, state.link);
    this.#collectOurs();
    const options = {
      clock,
      random,
      records: state.records,
      send: (message: Message) => void state.link.send(message),
      isOurs: (record: DnsRecord) => this.#ours.has(recordKey(record)),
      onWon: () => this.#won(state),
      onConflict: () => this.#rename(),
    };
    state.prober = new Prober(options, pauseMs);
  }

  #won(state: LinkState): void {
    delete state.prober;
    this.#isSlow = false;
    const { clock, random, onProgress } = this.#options;
    state.responder = new Responder({ link: state.link, records: state.records, clock, random });
    onProgress();
  }

  /** Whether another host claims a unique record set of this instance (RFC 6762 section 9). */
  #contradicts(record: DnsRecord, { records }: LinkState): boolean {
    if (record.ttl === 0 || this.#ours.has(recordKey(record))) return false;
    return records.unique.some((own) => setKey(own) === setKey(record));
  }

  #rename(): void {
    const pauseMs = this.#pauseAfterConflict();
    this.#attempt++;
    // There is no goodbye, because the other owner has the same pointer record.
    for (const state of this.#links.values()) this.#probe(state, pauseMs);
    const [first] = this.#links.values();
    if (first) this.#options.onRenamed(first.records.srv.name);
  }

  #pauseAfterConflict(): number {
    const now = this.#options.clock.now();
    this.#conflicts = [...this.#conflicts.filter((at) => at > now - MANY_WITHIN_MS), now];
    this.#isSlow ||= this.#conflicts.length >= MANY_CONFLICTS;
    return this.#isSlow ? SLOW_PAUSE_MS : 0;
  }

  #collectOurs(): void {
    this.#ours.clear();
    for (const { records } of this.#links.values()) {
      for (const record of records.all) this.#ours.add(recordKey(record));
    }
  }
}

function stop({ prober, responder }: LinkState): void {
  prober?.stop();
  responder?.stop();
}

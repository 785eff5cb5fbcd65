import type { X509Certificate } from "node:crypto";
import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { isClusterError } from "../../cluster-error.js";
import type { Logger } from "../../logging/logger.js";
import type { UniqueNode } from "../../members/node.js";
import type { TlsExplanation, TlsSettings } from "../tls-settings.js";
import { explainCertificate, nameOf } from "./certificate.js";
import { bundleFlaws, chainFlaws, type Flaw, nameFlaws } from "./own-checks.js";
import type { Objection } from "./peer-checks.js";
import {
  alsoTrusting,
  type Credentials,
  fingerprint,
  isFromFiles,
  type Material,
  makeCredentials,
  ownChain,
  readMaterial,
  untilValidMs,
} from "./tls-credentials.js";
import { fail } from "./tls-material.js";

const DEFAULT_RELOAD_MS = 10_000;
/** While the files are unusable. Usually only some have been replaced, or a certificate is not valid yet. */
const TROUBLE_READ_MS = 1_000;
/** The tolerated difference between the clocks of the authority and a node that starts with a new certificate. */
const MAX_SKEW_MS = 60_000;
/** The longest interval between checks of the expiry dates. */
const DATES_CHECK_MS = 60_000;
/** The longest time before the end of a certificate at which the default warns. */
const MAX_AHEAD_MS = 14 * 24 * 60 * 60 * 1_000;

export interface TlsCredentialStoreContext {
  readonly settings: TlsSettings;
  readonly clock: Clock;
  /** Milliseconds of the wall clock, because certificates have calendar dates. */
  readonly wallClock: () => number;
  readonly logger: Logger;
  /** Whether this node only dials. Default `false`. */
  readonly isClient?: boolean;
  /** Tries new credentials with the connected peers. */
  readonly findObjection: (
    current: Credentials,
    next: Credentials,
    signal: AbortSignal,
  ) => Promise<Objection | undefined>;
  /** @param isComplete false while a peer needs the previous certificate or CAs */
  readonly onReload: (credentials: Credentials, isComplete: boolean) => void;
}

/**
 * Loads the credentials and reloads them when the files change. It polls, because file events are unreliable: editors
 * rename files, Kubernetes changes a symbolic link two directories up, and network drives send no events. Reading three
 * small files is cheap. If the new ones are unusable, for example only half replaced, it logs the error and keeps the
 * previous credentials. It also warns before a certificate that this node needs expires, and logs an error after that.
 */
export class TlsCredentialStore {
  readonly #context: TlsCredentialStoreContext;
  /** The interval between readings; infinite without files. */
  readonly #readEveryMs: number;
  /** The last logged state of certificates that expire, by fingerprint. */
  readonly #expiring = new Map<string, "soon" | "expired">();
  /** Undefined until they have been loaded. */
  credentials: Credentials | undefined;
  /** The credentials for display. */
  certificates: Required<Pick<TlsExplanation, "certificate" | "chain" | "authorities">> | undefined;
  reloads = 0;
  #self: UniqueNode | undefined;
  /** Of the credentials in use. A node starts in spite of them, because its peers may have other settings. */
  #flaws: readonly Flaw[] = [];
  /** Whether the files wait for a peer. Asking the peers costs too much for the short interval. */
  #awaitsPeer = false;
  /** The fingerprint of the material in use. Empty after an error, which may pass without a change of the files. */
  #seen = "";
  #loadedAt = 0;
  readonly #stopping = new AbortController();
  #error: { readonly code: string; readonly message: string; readonly at: number } | undefined;

  constructor(context: TlsCredentialStoreContext) {
    this.#context = context;
    const { settings } = context;
    this.#readEveryMs = isFromFiles(settings) ? (settings.reloadEveryMs ?? DEFAULT_RELOAD_MS) : Infinity;
  }

  /**
   * Loads the credentials on the first call and returns the current ones later. Waits up to a minute for a
   * certificate that is not valid yet.
   *
   * @throws ClusterError with the code of the first problem
   */
  async load(): Promise<Credentials> {
    const { clock, logger, settings, wallClock } = this.#context;
    while (this.credentials === undefined) {
      const material = await readMaterial(settings);
      this.#seen = fingerprint(material);
      try {
        const credentials = makeCredentials(material, settings, wallClock(), this.#context.isClient);
        this.#take(credentials, await this.#flawsOf(material, credentials));
      } catch (error) {
        const isEarly = isClusterError(error) && error.code === "TLS_EXPIRED";
        const waitMs = isEarly ? untilValidMs(material, wallClock()) : 0;
        if (waitMs <= 0 || waitMs > MAX_SKEW_MS) throw error;
        logger.warn({ err: error, waitMs }, "this node starts when its certificate is valid");
        await sleep(clock, waitMs);
      }
    }
    return this.credentials;
  }

  /** Checks the names in the certificate from now on. The address of a node is known only when it listens. */
  identify(self: UniqueNode): void {
    this.#self = self;
    if (this.credentials === undefined) return;
    this.#setFlaws([...this.#flaws, ...nameFlaws(this.credentials, this.#context.settings, self)]);
  }

  explain(): Pick<TlsExplanation, "expiring" | "problems" | "reloads" | "loadedAgoMs" | "reloadError"> {
    const now = this.#context.clock.now();
    const error = this.#error;
    const needed = this.certificates === undefined ? [] : [this.certificates.certificate, ...this.certificates.chain];
    return {
      expiring: needed.flatMap(({ fingerprint, validFrom, expires }) => {
        const state = this.#expiry(Date.parse(validFrom), Date.parse(expires));
        return state === undefined ? [] : { fingerprint, hasExpired: state === "expired" };
      }),
      problems: this.#flaws.map(({ code, why }) => ({ code, message: `${why}.` })),
      reloads: this.reloads,
      loadedAgoMs: now - this.#loadedAt,
      reloadError: error && { code: error.code, message: error.message, agoMs: now - error.at },
    };
  }

  /** Checks the files and dates periodically until {@link stop}. */
  async watch(): Promise<void> {
    const { clock } = this.#context;
    const { signal } = this.#stopping;
    for (let readAt = clock.now(); !signal.aborted;) {
      this.#checkDates();
      const isCalm = this.#error === undefined || this.#awaitsPeer;
      const everyMs = isCalm ? this.#readEveryMs : Math.min(this.#readEveryMs, TROUBLE_READ_MS);
      await sleep(clock, Math.min(readAt + everyMs - clock.now(), DATES_CHECK_MS), signal);
      if (clock.now() < readAt + everyMs) continue;
      readAt = clock.now();
      await this.#reload();
    }
  }

  stop(): void {
    this.#stopping.abort();
  }

  #checkDates(): void {
    if (this.credentials === undefined) return;
    const { certificate, intermediates, authorities } = this.credentials;
    const { logger } = this.#context;
    const all = [...intermediates, ...authorities];
    const signing = all.filter((one) => !all.some((other) => replaces(other, one)));
    // The same certificate may be in several settings.
    const needed = new Map([certificate, ...signing].map((each) => [each.fingerprint256, each]));
    for (const fingerprint of this.#expiring.keys()) if (!needed.has(fingerprint)) this.#expiring.delete(fingerprint);
    for (const [fingerprint, each] of needed) {
      const expiresAt = each.validToDate.getTime();
      const state = this.#expiry(each.validFromDate.getTime(), expiresAt);
      if (state === undefined || this.#expiring.get(fingerprint) === state) continue;
      this.#expiring.set(fingerprint, state);
      const subject = nameOf(each);
      const isAuthority = signing.includes(each);
      const about = { subject, expires: new Date(expiresAt).toISOString() };
      const what = isAuthority ? `the CA ${subject}` : "the certificate";
      const remedy = isAuthority ? "replace it on every node, and the certificates that it has signed" : "renew it";
      const cost = isAuthority
        ? "the certificates that it has signed are refused"
        : "other nodes refuse new connections with this node";
      if (state === "soon") logger.warn(about, `${what} expires soon: ${remedy}`);
      else logger.error(about, `${what} has expired: ${cost}, ${remedy} now`);
    }
  }

  #expiry(validFrom: number, expiresAt: number): "soon" | "expired" | undefined {
    const { settings, wallClock } = this.#context;
    const aheadMs = settings.warnBeforeExpiryMs ?? Math.min((expiresAt - validFrom) / 5, MAX_AHEAD_MS);
    const leftMs = expiresAt - wallClock();
    return leftMs <= 0 ? "expired" : leftMs <= aheadMs ? "soon" : undefined;
  }

  async #reload(): Promise<void> {
    const { clock, logger, settings } = this.#context;
    const { signal } = this.#stopping;
    this.#awaitsPeer = false;
    try {
      const material = await readMaterial(settings);
      const seen = fingerprint(material);
      if (signal.aborted || seen === this.#seen) return;
      await this.#change(await this.load(), material);
      this.#seen = seen;
      this.#error = undefined;
    } catch (error) {
      if (signal.aborted) return;
      const code = isClusterError(error) ? error.code : "TLS_FAILED";
      const { message } = error as Error;
      this.#seen = "";
      const what = this.#awaitsPeer ? "wait for another node" : "are unusable; the certificate in use stays";
      if (this.#error?.message !== message) logger.warn({ code, err: error }, `the new TLS files ${what}`);
      this.#error = { code, message, at: clock.now() };
    }
  }

  /** Takes as much of the material as breaks no connection. @throws ClusterError unless that is all of it */
  async #change(current: Credentials, material: Material): Promise<void> {
    const { findObjection, logger, settings, wallClock } = this.#context;
    const { signal } = this.#stopping;
    const next = makeCredentials(material, settings, wallClock(), this.#context.isClient);
    const flaws = await this.#flawsOf(material, next);
    // A flaw that the files in use share must not keep a certificate from being renewed.
    const added = flaws.find((flaw) => !this.#has(flaw));
    if (added !== undefined) fail(added.code, added.why);
    const objection = await findObjection(current, next, signal);
    signal.throwIfAborted();
    if (objection === undefined) {
      const about = { subject: nameOf(next.certificate), expires: next.certificate.validToDate.toISOString() };
      logger.info(about, "new certificate and CAs loaded");
      return this.#replace(next, flaws, true);
    }
    this.#awaitsPeer = true;
    // New CAs are trusted at once. Otherwise, nodes that all get the same change would wait for each other for ever.
    if (objection.to === "ca" && !next.certificate.raw.equals(current.certificate.raw)) {
      this.#replace(alsoTrusting(next, current.authorities), flaws, false);
    } else {
      const wider = alsoTrusting(current, next.authorities);
      if (wider !== current) this.#replace(wider, this.#flaws, false);
    }
    fail("TLS_UNTRUSTED", describeObjection(objection));
  }

  async #flawsOf(material: Material, credentials: Credentials): Promise<Flaw[]> {
    const { clock, settings, wallClock } = this.#context;
    return [
      ...bundleFlaws(material),
      ...(await chainFlaws(
        credentials,
        { dials: settings.mutual ?? true, responds: !this.#context.isClient },
        clock,
        wallClock(),
      )),
      ...(this.#self === undefined ? [] : nameFlaws(credentials, settings, this.#self)),
    ];
  }

  #has(flaw: Flaw): boolean {
    return this.#flaws.some(({ check }) => check === flaw.check);
  }

  #setFlaws(flaws: readonly Flaw[]): void {
    for (const flaw of flaws) if (!this.#has(flaw)) this.#context.logger.warn({ code: flaw.code }, flaw.why);
    this.#flaws = flaws;
  }

  #replace(credentials: Credentials, flaws: readonly Flaw[], isComplete: boolean): void {
    this.#take(credentials, flaws);
    this.reloads++;
    this.#context.onReload(credentials, isComplete);
  }

  #take(credentials: Credentials, flaws: readonly Flaw[]): void {
    this.credentials = credentials;
    this.certificates = {
      certificate: explainCertificate(credentials.certificate),
      chain: ownChain(credentials).slice(1).map(explainCertificate),
      authorities: credentials.authorities.map(explainCertificate),
    };
    this.#loadedAt = this.#context.clock.now();
    this.#setFlaws(flaws);
  }
}

function describeObjection({ address, to }: Objection): string {
  return to === "certificate"
    ? `${address} refuses the new certificate, so the previous one stays in use. Add its CA to settings.tls.ca there, and compare the clocks`
    : `the new settings.tls.ca lacks the CA of ${address}, so the previous CAs stay trusted. Give that node a certificate of a new CA, or stop it`;
}

/** Whether `one` is a later certificate of the same authority as `other`, so that signatures of `other` stay valid. */
function replaces(one: X509Certificate, other: X509Certificate): boolean {
  return one.subject === other.subject && one.validToDate > other.validToDate && one.publicKey.equals(other.publicKey);
}

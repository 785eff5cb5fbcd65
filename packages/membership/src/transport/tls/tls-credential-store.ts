import type { X509Certificate } from "node:crypto";
import { type Clock, sleep } from "@rollcall/core";
import { isClusterError } from "../../cluster-error.js";
import type { Logger } from "../../logging/logger.js";
import type { TlsExplanation, TlsSettings } from "../tls-settings.js";
import { chainOf, nameOf, oneLine } from "./certificate.js";
import {
  type Credentials,
  fingerprint,
  isFromFiles,
  makeCredentials,
  readMaterial,
  untilValidMs,
} from "./tls-credentials.js";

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
  readonly onReload: (credentials: Credentials) => void;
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
  reloads = 0;
  /** The fingerprint of the material that was tried last, valid or not. */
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
        return this.#take(makeCredentials(material, settings, wallClock()));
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

  explain(): Pick<TlsExplanation, "reloads" | "loadedAgoMs" | "reloadError"> {
    const now = this.#context.clock.now();
    const error = this.#error;
    return {
      reloads: this.reloads,
      loadedAgoMs: now - this.#loadedAt,
      reloadError: error && { code: error.code, message: error.message, agoMs: now - error.at },
    };
  }

  /** Checks the files and dates periodically until {@link stop}. */
  async watch(): Promise<void> {
    const { clock } = this.#context;
    const { signal } = this.#stopping;
    for (let readAt = clock.now(); !signal.aborted; ) {
      this.#checkDates();
      const everyMs = this.#error === undefined ? this.#readEveryMs : Math.min(this.#readEveryMs, TROUBLE_READ_MS);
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
    const { logger, settings, wallClock } = this.#context;
    const now = wallClock();
    const all = [...intermediates, ...authorities];
    const signing = all.filter((one) => !all.some((other) => replaces(other, one)));
    // The same certificate may be in several settings.
    const needed = new Map([certificate, ...signing].map((each) => [each.fingerprint256, each]));
    for (const fingerprint of this.#expiring.keys()) if (!needed.has(fingerprint)) this.#expiring.delete(fingerprint);
    for (const [fingerprint, each] of needed) {
      const expiresAt = each.validToDate.getTime();
      const aheadMs =
        settings.warnBeforeExpiryMs ?? Math.min((expiresAt - each.validFromDate.getTime()) / 5, MAX_AHEAD_MS);
      const state = expiresAt <= now ? "expired" : expiresAt - aheadMs <= now ? "soon" : undefined;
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

  async #reload(): Promise<void> {
    const { clock, logger, onReload, settings, wallClock } = this.#context;
    try {
      const material = await readMaterial(settings);
      const seen = fingerprint(material);
      if (this.#stopping.signal.aborted || seen === this.#seen) return;
      this.#seen = seen;
      const credentials = this.#take(makeCredentials(material, settings, wallClock()));
      this.#error = undefined;
      this.reloads++;
      const { certificate } = credentials;
      const about = { subject: nameOf(certificate), expires: certificate.validToDate.toISOString() };
      logger.info(about, "new certificate and CAs loaded");
      onReload(credentials);
    } catch (error) {
      const code = isClusterError(error) ? error.code : "TLS_FAILED";
      const { message } = error as Error;
      // These errors can pass without a change of the files: a missing one returns, or a certificate becomes valid.
      if (code === "TLS_FILE_UNREADABLE" || code === "TLS_EXPIRED") this.#seen = "";
      if (this.#error?.message !== message)
        logger.warn({ code, err: error }, "the new TLS files are unusable; the certificate in use stays");
      this.#error = { code, message, at: clock.now() };
    }
  }

  #take(credentials: Credentials): Credentials {
    const { clock, logger } = this.#context;
    this.credentials = credentials;
    this.#loadedAt = clock.now();
    const issuer = missingIssuer(credentials);
    if (issuer !== undefined) {
      const advice = "if it is an intermediate CA, put its certificate behind the node's in settings.tls.certificate";
      logger.warn({ issuer }, `settings.tls has no certificate of ${issuer}, which has signed this node's: ${advice}`);
    }
    return credentials;
  }
}

/** The first missing authority in the chain from this node's certificate to a trusted one. */
function missingIssuer({ certificate, intermediates, authorities }: Credentials): string | undefined {
  const chain = chainOf(certificate, [...authorities, ...intermediates]);
  const trusted = new Set(authorities.map(({ fingerprint256 }) => fingerprint256));
  if (chain.some(({ fingerprint256 }) => trusted.has(fingerprint256))) return undefined;
  return oneLine(chain.at(-1)?.issuer);
}

/** Whether `one` is a later certificate of the same authority as `other`, so that signatures of `other` stay valid. */
function replaces(one: X509Certificate, other: X509Certificate): boolean {
  return one.subject === other.subject && one.validToDate > other.validToDate && one.publicKey.equals(other.publicKey);
}

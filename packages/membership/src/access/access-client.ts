import type { Clock } from "@rollcall/core";
import { describeWithCauses } from "@rollcall/core/internal";
import type { VersionedValues } from "@rollcall/core/lease";
import type { Logger } from "../logging/logger.js";
import { Waits } from "../waits.js";
import { type AccessRecord, formatAccess, parseAccess, withNewId, withNewSecret } from "./access-record.js";
import { SharedRequest } from "./shared-request.js";

/** How soon a write that is due is tried again if the database does not respond, in milliseconds. */
const RETRY_MS = 1_000;
/** How long requests have to fail for an outage, and the longest pause between two of them. In milliseconds. */
const OUTAGE_MS = { least: 5_000, pause: 20_000 };
const KEPT_SECRETS = 4;

export interface AccessClientContext {
  readonly values: VersionedValues;
  readonly key: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nonce: () => Uint8Array;
  /** Called when the node first has the record, and after each failure before that. */
  readonly onChange: () => void;
}

/** Reads and writes the access record: at the start, and when a handshake suggests that it has changed. */
export class AccessClient {
  /** Undefined until the database has an id that was written after the start of this node. */
  record: AccessRecord | undefined;
  /** The generated secrets that this node has seen, newest first. */
  secrets: readonly string[] = [];
  /** Why the last request has failed. */
  problem: string | undefined;
  readonly #context: AccessClientContext;
  readonly #request: SharedRequest;
  readonly #waits: Waits;
  /** What the first read has found. */
  #inherited: AccessRecord | undefined;
  #isFounder = false;
  #failures: { readonly since: number; readonly lastAt: number } | undefined;
  #sent = 0;
  #adopted = 0;
  #isStopped = false;

  constructor(context: AccessClientContext) {
    const { clock, key, logger } = context;
    this.#context = context;
    this.#waits = new Waits(clock);
    const onError = (error: unknown) => {
      // The error of a database can quote the row.
      const problem = describeWithCauses(error)
        .replace(/[\w-]{43,}/g, "…")
        .replace(/\.$/, "");
      if (this.problem === undefined)
        logger.warn({ key, code: Object(error).code, problem }, "cannot use the database, so new nodes wait");
      this.problem = problem;
      this.#failures = { since: this.#failingSince ?? clock.now(), lastAt: clock.now() };
      if (this.record === undefined) context.onChange();
    };
    this.#request = new SharedRequest(clock, (signal) => this.#synchronise(signal), onError);
  }

  /** Whether this node has lost its database, for example because the password has changed. */
  get isCutOff(): boolean {
    return (
      this.record !== undefined && (this.#failures?.lastAt ?? 0) >= (this.#failingSince ?? Infinity) + OUTAGE_MS.least
    );
  }

  start(): void {
    void this.#repeatWhile(() => this.record === undefined);
  }

  /** This node has formed the cluster, which must not keep the secret of an earlier one. */
  founded(): void {
    this.#isFounder = true;
    void this.#repeatWhile(() => this.#needsNewSecret(this.record));
  }

  /** Resolves with whether the node has got the present record in time. */
  refresh(withinMs: number): Promise<boolean> {
    if (this.record !== undefined) return this.#request.next(withinMs);
    // `problem` tells the caller why the wait has failed.
    return this.#waits.until(() => this.record && true, { timeoutMs: withinMs }).catch(() => false);
  }

  stop(): void {
    this.#isStopped = true;
    this.#request.stop();
    this.#waits.end();
  }

  get #failingSince(): number | undefined {
    const { lastAt = -Infinity, since } = this.#failures ?? {};
    return this.#context.clock.now() < lastAt + OUTAGE_MS.pause ? since : undefined;
  }

  async #repeatWhile(isDue: () => boolean): Promise<void> {
    while (!this.#isStopped && isDue()) await this.#request.next(RETRY_MS);
  }

  #needsNewSecret(record: AccessRecord | undefined): boolean {
    return this.#isFounder && record?.secrets[0] === this.#inherited?.secrets[0];
  }

  async #synchronise(signal: AbortSignal): Promise<void> {
    const { key, logger, values } = this.#context;
    const turn = ++this.#sent;
    const stored = await values.read(key, { signal });
    if (turn < this.#adopted) return;
    const found = stored && parseAccess(stored.value);
    this.#inherited ??= found ?? { ids: [], secrets: [] };
    const next = this.#wanted(found);
    if (next !== found) {
      // Another node has been faster. Its id serves as well, so nodes that start together do not compete.
      if ((await values.replace(key, formatAccess(next), { version: stored?.version, signal })) === undefined) {
        const later = parseAccess((await values.read(key, { signal }))?.value ?? "");
        if (later !== undefined && later.ids[0] !== found?.ids[0]) this.#adopt(later, turn);
        return;
      }
      if (found === undefined && (stored ?? this.record) !== undefined) {
        logger.warn(
          { key },
          "the cluster's credentials in the database were missing or damaged, so this node has written them. Look for a restore",
        );
      }
    }
    if (!signal.aborted) this.#adopt(next, turn);
  }

  #adopt(next: AccessRecord, turn: number): void {
    if (turn < this.#adopted || this.#isStopped) return;
    this.#failures = undefined;
    const isFirst = this.record === undefined;
    this.#adopted = turn;
    this.problem = undefined;
    this.record = next;
    this.secrets = [...new Set([...next.secrets, ...this.secrets])].slice(0, KEPT_SECRETS);
    if (!isFirst) return;
    this.#waits.check();
    this.#context.onChange();
  }

  /** What the database has to hold. */
  #wanted(found: AccessRecord | undefined): AccessRecord {
    const { nonce } = this.#context;
    if (found === undefined) return this.record ?? withNewId(undefined, nonce);
    if (this.#needsNewSecret(found)) return withNewSecret(found, nonce);
    // A record that does not continue the known one may be a copy, whose ids another cluster knows.
    return found.ids.includes(this.record?.ids[0] ?? "") ? found : withNewId(found, nonce);
  }
}

import { type OutputScope, outputScope } from "@rollcall/cluster/extension";
import { NodePresence, type OwnEntry } from "./node-presence.js";
import type { NodeTopics } from "./node-topics.js";

const DONE = Promise.resolve();

/**
 * An entry of this node, whose changes wait for the commit if an actor with a storage makes them. Other code can change
 * the same entry meanwhile, and does not wait.
 */
export class GatedEntry {
  readonly #topics: NodeTopics;
  readonly #name: string;
  readonly #key: string;
  /** Undefined while `track` waits. */
  #entry: OwnEntry | undefined;
  /** The meta of an update that has overtaken `track`. */
  #early: { readonly meta: unknown } | undefined;
  /** The numbers of the last update, and of the last one that has taken effect. */
  #updates = 0;
  #applied = 0;
  #isDisposed = false;
  #hasEnded = false;

  /** @throws ActorError `NOT_SENDABLE`, `TOO_LARGE` or `SHUT_DOWN` */
  constructor(topics: NodeTopics, name: string, key: string, meta: unknown) {
    this.#topics = topics;
    this.#name = name;
    this.#key = key;
    const scope = outputScope();
    if (scope === undefined) this.#track(meta);
    else
      this.#hold(scope, meta, (held) => this.#track(held)).catch((error) => {
        this.#end();
        this.#report("track", error);
      });
  }

  update(meta: unknown): boolean {
    if (this.#isDisposed || this.#hasEnded || this.#topics.isStopped) return false;
    const number = ++this.#updates;
    const scope = outputScope();
    if (scope === undefined) this.#update(number, meta);
    else this.#hold(scope, meta, (held) => this.#update(number, held)).catch((error) => this.#report("update", error));
    return true;
  }

  /** Does not wait for the commit: at the end of `await using`, that would commit the writes of a call that throws. */
  dispose(): void {
    if (this.#isDisposed) return;
    this.#isDisposed = true;
    const scope = outputScope();
    if (scope === undefined) this.#end();
    else {
      const end = async () => this.#end();
      // Also if the commit fails, because nothing else would end the entry.
      scope
        .send(undefined, end)
        .catch(end)
        .catch((error) => this.#report("dispose", error));
    }
  }

  /** Looked up for each use, because the node forgets a name that has no entries. */
  get #presence(): NodePresence {
    return NodePresence.of(this.#topics, this.#name);
  }

  #hold(scope: OutputScope, meta: unknown, act: (meta: unknown) => void): Promise<void> {
    this.#presence.check(this.#key, meta);
    return scope.send(meta, (held) => {
      act(held);
      return DONE;
    });
  }

  #track(meta: unknown): void {
    if (!this.#hasEnded) this.#entry = this.#presence.track(this.#key, this.#early ? this.#early.meta : meta);
    this.#early = undefined;
  }

  #update(number: number, meta: unknown): void {
    if (this.#hasEnded || number < this.#applied) return;
    if (this.#entry !== undefined) this.#entry.update(meta);
    else {
      this.#presence.check(this.#key, meta);
      this.#early = { meta };
    }
    this.#applied = number;
  }

  #end(): void {
    this.#hasEnded = true;
    this.#entry?.end();
  }

  #report(call: string, err: unknown): void {
    const details = { presence: this.#name, key: this.#key, call, err };
    this.#topics.services.node.logger.warn(details, "dropped a change of presence that waited for a commit");
  }
}

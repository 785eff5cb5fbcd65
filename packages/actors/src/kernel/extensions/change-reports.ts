import type { ClusterChange } from "@rollcall/membership/internal";
import { isLiving } from "@rollcall/membership/internal";
import type { Inbox } from "../wire/inbox.js";
import type { ExtensionHooks } from "./extension-hooks.js";

interface ReportsContext {
  readonly hooks: ExtensionHooks;
  inboxOf(nodeId: string): Inbox | undefined;
  /** These update calls, watches and ports, before any listener learns of the change. */
  joined(nodeId: string): void;
  gone(nodeId: string): void;
}

/** Reports changes of the cluster in order, each after the last frames of a node that has gone were read. */
export class ChangeReports {
  readonly #context: ReportsContext;
  readonly #listeners = new Set<(change: ClusterChange) => void>();
  readonly #sessionListeners = new Set<(nodeId: string) => void>();
  /** The changes that have not been reported yet. */
  readonly #changes: ClusterChange[] = [];

  constructor(context: ReportsContext) {
    this.#context = context;
  }

  onChange(listener: (change: ClusterChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  onGone(listener: (nodeId: string) => void): () => void {
    const end = this.onChange((change) => {
      if (change.kind === "membership" && !isLiving(change.member)) listener(change.member.node.id);
    });
    this.#sessionListeners.add(listener);
    return () => {
      end();
      this.#sessionListeners.delete(listener);
    };
  }

  changed(change: ClusterChange): void {
    this.#changes.push(change);
    if (this.#changes.length === 1) this.#reportChanges();
  }

  sessionEnded(nodeId: string): void {
    for (const listener of this.#sessionListeners) listener(nodeId);
  }

  #reportChanges(): void {
    const { gone, hooks, inboxOf, joined } = this.#context;
    for (let [change] = this.#changes; change !== undefined; [change] = this.#changes) {
      const goneId = change.kind === "membership" && !isLiving(change.member) ? change.member.node.id : undefined;
      const inbox = goneId === undefined ? undefined : inboxOf(goneId);
      if (inbox?.isRead === false) {
        inbox.onceRead(() => this.#reportChanges());
        return;
      }
      this.#changes.shift();
      if (goneId !== undefined) gone(goneId);
      else if (change.kind === "membership" && change.from === undefined) joined(change.member.node.id);
      for (const listener of this.#listeners) hooks.call("onChange", () => listener(change));
    }
  }
}

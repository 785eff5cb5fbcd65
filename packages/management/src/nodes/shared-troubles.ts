import { isActorError } from "@rollcall/cluster/actors";
import type { ExtensionContext, ExtensionPeer } from "@rollcall/cluster/extension";
import { KEPT_LOSSES } from "@rollcall/cluster/internal";
import { BLOCKS_MS } from "../findings/strain.js";
import type { LoadFigures, LossReport } from "../reports.js";

interface Message {
  readonly load?: LoadFigures;
  readonly losses?: readonly LossReport[];
}

/**
 * What members tell each other without a request. A strained node sends its load, because it may be unable to respond
 * later. A new node gets the recent losses, because their witnesses may be replaced too. A healthy cluster sends nothing.
 *
 * Members pass on the latest 20 losses. If all members crash, the next cluster learns only their addresses, and only if
 * it has a backend.
 */
export class SharedTroubles {
  readonly #extension: ExtensionContext;
  readonly #witnessed: () => readonly LossReport[];
  /** Both maps are by node. */
  readonly #loads = new Map<string, { readonly load: LoadFigures; readonly at: number }>();
  readonly #losses = new Map<string, { readonly loss: LossReport; readonly at: number }>();

  /** @param witnessed returns the losses that this node has seen itself */
  constructor(extension: ExtensionContext, witnessed: () => readonly LossReport[]) {
    this.#extension = extension;
    this.#witnessed = witnessed;
    extension.on({
      peer: (peer) => {
        const losses = this.losses();
        if (losses.length > 0) this.#send(peer, { losses });
      },
      message: (message, peer) => this.#receive(Object(message), peer),
      gone: ({ node }) => {
        // Note the loss while the last load of the member is known.
        this.losses();
        this.#loads.delete(node.toString());
      },
    });
  }

  tellLoad(load: LoadFigures): void {
    for (const peer of this.#extension.peers) this.#send(peer, { load });
  }

  /** Undefined unless the node has said recently that it is strained. */
  loadOf(node: string): LoadFigures | undefined {
    const told = this.#loads.get(node);
    return told !== undefined && this.#extension.clock.now() < told.at + BLOCKS_MS ? told.load : undefined;
  }

  /** Newest first. */
  losses(): LossReport[] {
    return this.#merge(this.#witnessed());
  }

  #receive({ load, losses }: Message, { node }: ExtensionPeer): void {
    if (load?.blocks !== undefined) this.#loads.set(node.toString(), { load, at: this.#extension.clock.now() });
    if (Array.isArray(losses)) this.#merge(losses);
  }

  #merge(losses: readonly LossReport[]): LossReport[] {
    const now = this.#extension.clock.now();
    for (const loss of losses) {
      const load = this.loadOf(loss.node);
      const first = {
        loss: { at: Date.now() - Math.round(loss.agoMs), ...loss, ...(load && { load }) },
        at: now - loss.agoMs,
      };
      const known = this.#losses.get(loss.node) ?? first;
      // Each witness has its own time. All members end with the earliest one.
      const isEarlier = loss.at !== undefined && loss.at < (known.loss.at ?? Infinity);
      this.#losses.set(loss.node, isEarlier ? { ...known, loss: { ...known.loss, at: loss.at } } : known);
    }
    const all = Array.from(this.#losses.values(), ({ at, loss }) => ({ ...loss, agoMs: now - at })).sort(
      (a, b) => a.agoMs - b.agoMs,
    );
    const kept = all.filter(({ agoMs }) => agoMs < KEPT_LOSSES.ms).slice(0, KEPT_LOSSES.count);
    for (const { node } of all.slice(kept.length)) this.#losses.delete(node);
    return kept;
  }

  #send(peer: ExtensionPeer, message: Message): void {
    try {
      void this.#extension.send(peer, message);
    } catch (err) {
      // A peer that misses the message still gets the same facts with each report of this node.
      if (!isActorError(err)) throw err;
      this.#extension.logger.debug({ peer: peer.node.toString(), err }, "cannot send load or losses to a member");
    }
  }
}

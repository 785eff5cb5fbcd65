import type { ActorRef } from "@rollcall/cluster/actors";
import { failureOf, type MisbehavingNode } from "../../misbehaving/misbehaving-world.ts";
import { GUARANTEES } from "../rules.ts";
import type { Ledger } from "./ledger.ts";
import type { Scene } from "./scene.ts";

/** A follower ends after so many entries, so that its ledger can become idle. */
const ENTRIES = 25;

interface Follower {
  readonly node: MisbehavingNode;
  readonly key: string;
  /** The position that has to come next. */
  next: number;
}

/** The readers that follow the lists of the ledgers through all faults. */
export class Followers {
  readonly #scene: Scene;
  readonly #open = new Set<Follower>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  async follow(node: MisbehavingNode, key: string, ledger: ActorRef<Ledger>): Promise<void> {
    const { journal, world } = this.#scene;
    const follower = { node, key, next: Math.max(0, journal.stored(key, "head").length - 3) };
    const failure = await failureOf(this.#read(follower, ledger));
    const wasOpen = this.#open.delete(follower);
    if (failure === undefined || !wasOpen || !world.active.includes(node)) return;
    world.violate(GUARANTEES.list, `${describe(follower)} fails: ${failure.message}`);
  }

  /** Describes the followers that lack a stored entry. */
  lagging(): string[] {
    const { journal, world } = this.#scene;
    return [...this.#open]
      .filter(({ key, next, node }) => world.active.includes(node) && next < journal.stored(key, "head").length)
      .map(describe);
  }

  async #read(follower: Follower, ledger: ActorRef<Ledger>): Promise<void> {
    const { journal, world } = this.#scene;
    const from = follower.next;
    for await (const [position, id] of ledger.follow(from)) {
      this.#open.add(follower);
      if (position !== follower.next || journal.stored(follower.key, "head")[position]?.id !== id) {
        world.violate(GUARANTEES.list, `${describe(follower)} gets write ${id} at position ${position}`);
      }
      if (++follower.next === from + ENTRIES) return;
    }
  }
}

const describe = ({ key, next, node }: Follower) => `the follower of ${key} on ${node.host} at position ${next}`;

import { queueMicrotask } from "@rollcall/core/internal";
import type { ActorServices } from "../../../kernel/index.js";

/** Lets all changes of a turn share one reaction. A starved node does not wait, because each turn costs it a block. */
export function atEndOfTurn({ node }: ActorServices, act: () => void): void {
  if (node.guard().loop?.state() === "starved") queueMicrotask(act);
  else node.turns.later(act);
}

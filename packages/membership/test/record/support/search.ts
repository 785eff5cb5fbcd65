import { type Family, historiesOf } from "./bounds.js";
import { isOneCluster, OneInstance, Violation } from "./invariants.js";
import { replay } from "./transcript.js";
import { World } from "./world.js";

/** After the last repair, the nodes have this long to become one cluster. In milliseconds. */
const SETTLE_MS = 60_000;
const STEP_MS = 1_000;
/** A prime above the size of any family. Neighbouring histories are alike, so a scattered order finds a fault sooner. */
const STRIDE = 100_003;

export interface SearchResult {
  readonly histories: number;
  /** In how many histories two instances have run under the exception of `OneInstance`. */
  readonly excused: number;
  /** The first history that violates an invariant, as a transcript. */
  readonly violation?: string;
}

/** Runs every history of a family, until one violates an invariant. */
export function search(family: Family): SearchResult {
  let histories = 0;
  let excused = 0;
  const all = [...historiesOf(family)];
  while (histories < all.length) {
    const commands = all[(histories * STRIDE) % all.length] ?? [];
    const { isExcused, violation } = runHistory(commands);
    histories++;
    if (isExcused) excused++;
    if (violation !== undefined) return { histories, excused, violation };
  }
  return { histories, excused };
}

function runHistory(commands: readonly string[]): { readonly isExcused: boolean; readonly violation?: string } {
  const world = new World();
  const oneInstance = new OneInstance(world);
  const done: string[] = [];
  const run = (command: string) => {
    done.push(command);
    world.run(command);
  };
  world.observers.push(oneInstance);
  try {
    commands.forEach(run);
    for (let waitedMs = 0; !isOneCluster(world); waitedMs += STEP_MS) {
      if (waitedMs >= SETTLE_MS) throw new Violation("the nodes have not become one cluster");
      run(`wait ${STEP_MS}`);
    }
    return { isExcused: oneInstance.hasExcused };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    const seconds = ((world.agenda.now - world.formedAt) / 1_000).toFixed(2);
    return { isExcused: false, violation: `# At ${seconds}, ${error.message}.\n${replay(done.join("\n"))}` };
  }
}

import type { CellStorage } from "../calls/delivery.js";
import type { ActorGroup } from "./actor-group.js";

/**
 * - `open`: the actor may begin a call.
 * - `heldByGuard`: the node may be on the losing side of a partition.
 * - `heldByStorage`: the permit of the record is waiting, or the states of the node take too much memory.
 */
type Admission = "open" | "heldByGuard" | "heldByStorage";

export interface AdmittedCell {
  readonly group: Pick<ActorGroup, "guard">;
  readonly storage: Pick<CellStorage, "holdsCalls"> | undefined;
}

/**
 * Whether an actor may begin its next delivery: a call, an alarm or the start of a worker. Held deliveries stay in the
 * mailbox until the cell is released. A lost permit holds nothing, because the storage refuses each call that begins.
 */
export function admissionOf(cell: AdmittedCell): Admission {
  if (cell.group.guard?.mayBegin() === false) return "heldByGuard";
  return cell.storage?.holdsCalls() === true ? "heldByStorage" : "open";
}

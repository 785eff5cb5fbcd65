import type { MisbehavingWorld } from "../../misbehaving/misbehaving-world.ts";
import type { CallLog } from "../checks/call-log.ts";
import type { Instances } from "../checks/instances.ts";
import type { Journal } from "../checks/journal.ts";

/** What all parts of the program share. */
export interface Scene {
  readonly world: MisbehavingWorld;
  readonly journal: Journal;
  readonly calls: CallLog;
  readonly instances: Instances;
  /**
   * What the program begins at present. While keys have to respond, it sets no slow or late alarms (`quick work`). While
   * instances have to outlast an outage, it does not write (`reads`).
   */
  load: "everything" | "quick work" | "reads";
}

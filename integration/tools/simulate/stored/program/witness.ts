import { DistributedActor } from "@rollcall/cluster/actors";
import type { MisbehavingNode } from "../../misbehaving/misbehaving-world.ts";
import type { Instance } from "../checks/instances.ts";
import type { Reading } from "../checks/journal.ts";
import type { Scene } from "./scene.ts";

/** An entity or a singleton that the ledgers call. It has no store, so only the cluster keeps it from running twice. */
export class Witness extends DistributedActor.with("note") {
  readonly #scene: Scene;
  readonly #instance: Instance;

  constructor(key: string, scene: Scene, node: MisbehavingNode) {
    super();
    this.#scene = scene;
    this.#instance = { key: `witness.${key}`, node, slowWork: 0 };
  }

  override onStart(): void {
    this.#scene.instances.starts(this.#instance);
  }

  override onStop(): void {
    this.#scene.instances.stops(this.#instance);
  }

  note(reading: Reading): void {
    this.#scene.journal.see(reading, "a call to another actor");
  }
}

import { DiscoveryError, type InstanceLike } from "@rollcall/core";
import type { Snapshot, WatchEvent } from "../api/api-client.js";
import type { CheckedOptions } from "../options.js";
import type { KubernetesObject } from "../resources/kubernetes-objects.js";
import { familyOf, instancesOf } from "../resources/pod-address.js";
import type { Reading, Resource } from "../resources/resource.js";

/** The state of a collection in one session. It keeps what the adapter needs of each object, not the object. */
export class Collection {
  readonly #name: string;
  readonly #resource: Resource;
  readonly #options: CheckedOptions;
  readonly #report: (problem: DiscoveryError) => void;
  #readings = new Map<string, Reading>();

  constructor(name: string, resource: Resource, options: CheckedOptions, report: (problem: DiscoveryError) => void) {
    this.#name = name;
    this.#resource = resource;
    this.#options = options;
    this.#report = report;
  }

  /** Replaces the whole state. */
  replace({ objects }: Snapshot): void {
    const before = this.#readings;
    this.#readings = new Map();
    for (const object of objects) this.#read(object, before);
  }

  apply({ type, object = {} }: WatchEvent): void {
    if (type === "ADDED" || type === "MODIFIED") this.#read(object, this.#readings);
    else if (type === "DELETED") this.#readings.delete(keyOf(object));
  }

  /**
   * One instance per pod.
   *
   * @throws DiscoveryError `MISCONFIGURED` if there are pods, but none has the port or an address of the configured
   * family
   */
  instances(): InstanceLike[] {
    const readings = [...this.#readings.values()];
    const places = readings.flatMap((reading) => reading.places);
    const { addressFamily } = this.#options;
    const staying = places.filter(({ isTerminating }) => !isTerminating);
    const isOfFamily = staying.some(({ host }) => addressFamily === undefined || familyOf(host) === addressFamily);
    const problem =
      staying.length > 0
        ? `none has an ${addressFamily} address; correct addressFamily`
        : readings.find((reading) => reading.problem !== undefined)?.problem;
    if (isOfFamily || problem === undefined) return instancesOf(places, this.#options);
    const message = `${this.#name}: none of the ${this.#resource.plural} is usable: ${problem}.`;
    // Retryable, because the fault may be corrected in the cluster.
    throw new DiscoveryError("MISCONFIGURED", message, { adapter: this.#name, retryable: true });
  }

  #read(object: KubernetesObject, before: ReadonlyMap<string, Reading>): void {
    const key = keyOf(object);
    const reading = this.#resource.read(object);
    const { problem } = reading;
    if (problem !== undefined && problem !== before.get(key)?.problem) {
      const message = `${this.#name}: left out ${key} of ${this.#resource.plural}: ${problem}.`;
      this.#report(new DiscoveryError("MALFORMED_RECORD", message, { adapter: this.#name }));
    }
    this.#readings.set(key, reading);
  }
}

/** Names are unique in a namespace. */
function keyOf({ metadata }: KubernetesObject): string {
  return metadata?.name ?? "";
}

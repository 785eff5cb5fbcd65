import type { KubernetesObject, ObjectMeta } from "../resources/kubernetes-objects.js";

/** The used fields of `Lease` in `coordination.k8s.io/v1`. */
export interface LeaseObject extends KubernetesObject {
  readonly metadata: ObjectMeta & {
    readonly annotations?: Readonly<Record<string, string>> | null;
    /** The API server notes here when each client has last changed the object. */
    readonly managedFields?: readonly { readonly time?: string | null }[] | null;
  };
  readonly spec?: LeaseSpec | null;
}

/** Times have six decimals and come from the clock of the holder. */
export interface LeaseSpec {
  readonly holderIdentity?: string | null;
  readonly leaseDurationSeconds?: number | null;
  readonly leaseTransitions?: number | null;
  readonly acquireTime?: string | null;
  readonly renewTime?: string | null;
}

export const KEY = "rollcall/key";
const TOKEN = "rollcall/token";
const ACQUISITION = "rollcall/acquisition";

/** What an acquisition writes. */
export interface Acquisition {
  readonly owner: string;
  /** Differs from that of every other acquisition, also of the same owner. */
  readonly id: string;
}

/** Empty if the key is free. */
export function ownerOf({ spec }: LeaseObject): string {
  return spec?.holderIdentity ?? "";
}

export function tokenOf({ metadata }: LeaseObject): number {
  return Number(metadata.annotations?.[TOKEN]) || 0;
}

export function isHeldBy(object: LeaseObject, { owner, id }: Acquisition): boolean {
  return ownerOf(object) === owner && object.metadata.annotations?.[ACQUISITION] === id;
}

/**
 * Whether the last renewal is three times as old as the lease lasts, by the clock of the holder and by that of the API
 * server. One wrong clock does not make a lease look so.
 *
 * @param seconds the present time of the API server
 */
export function isLongOverdue({ metadata, spec }: LeaseObject, seconds: number): boolean {
  const changes = metadata.managedFields?.map(({ time }) => time) ?? [];
  const latestMs = Math.max(...[spec?.renewTime, ...changes].map((time) => Date.parse(time ?? "")));
  return changes.length > 0 && seconds - latestMs / 1_000 > 3 * (spec?.leaseDurationSeconds ?? Infinity);
}

/** Changes with each renewal, and not when another program adds a label. */
export function versionOf({ metadata, spec }: LeaseObject): string {
  return JSON.stringify([metadata.uid, spec]);
}

/** The object after an acquisition, which counts as a transition. */
export function acquired(
  { metadata, spec }: LeaseObject,
  { owner, id }: Acquisition,
  { key, token, ttlMs }: { readonly key: string; readonly token: number; readonly ttlMs: number },
): LeaseObject {
  const annotations = { ...metadata.annotations, [KEY]: key, [TOKEN]: String(token), [ACQUISITION]: id };
  const leaseTransitions = spec ? (spec.leaseTransitions ?? 0) + 1 : 0;
  const time = now();
  return {
    metadata: { ...metadata, annotations },
    spec: {
      ...spec,
      holderIdentity: owner,
      leaseTransitions,
      acquireTime: time,
      renewTime: time,
      leaseDurationSeconds: Math.ceil(ttlMs / 1_000),
    },
  };
}

export function renewed({ metadata, spec }: LeaseObject): LeaseObject {
  return { metadata, spec: { ...spec, renewTime: now() } };
}

export function released({ metadata, spec }: LeaseObject): LeaseObject {
  return { metadata, spec: { ...spec, holderIdentity: null } };
}

function now(): string {
  return new Date().toISOString().replace("Z", "000Z");
}

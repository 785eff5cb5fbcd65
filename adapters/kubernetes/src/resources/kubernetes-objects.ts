/** The used fields of API objects. Any may be missing, and an empty one may be null. */
export interface KubernetesObject {
  readonly metadata?: ObjectMeta;
}

export interface ObjectMeta {
  readonly name?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly labels?: Readonly<Record<string, string>> | null;
  readonly deletionTimestamp?: string | null;
}

/** `discovery.k8s.io/v1`. */
export interface EndpointSlice extends KubernetesObject {
  readonly addressType?: "IPv4" | "IPv6" | "FQDN";
  readonly endpoints?: readonly SliceEndpoint[] | null;
  readonly ports?: readonly SlicePort[] | null;
}

export interface SliceEndpoint {
  /** All addresses belong to the same pod; usually there is one. */
  readonly addresses?: readonly string[] | null;
  /** Without a value, `ready` and `serving` mean true and `terminating` means false. */
  readonly conditions?: {
    readonly ready?: boolean | null;
    readonly serving?: boolean | null;
    readonly terminating?: boolean | null;
  } | null;
  readonly nodeName?: string | null;
  readonly zone?: string | null;
  readonly targetRef?: { readonly kind?: string; readonly name?: string; readonly uid?: string } | null;
}

export interface SlicePort {
  readonly name?: string | null;
  readonly port?: number | null;
  /** Default: TCP. */
  readonly protocol?: string | null;
}

/** `v1`. */
export interface Pod extends KubernetesObject {
  readonly spec?: {
    readonly nodeName?: string | null;
    readonly containers?: readonly Container[] | null;
    readonly initContainers?: readonly Container[] | null;
  };
  readonly status?: {
    readonly phase?: string;
    readonly podIP?: string | null;
    /** The primary address is the first. */
    readonly podIPs?: readonly { readonly ip?: string }[] | null;
    readonly conditions?: readonly { readonly type?: string; readonly status?: string }[] | null;
  };
}

export interface Container {
  /** `Always` marks an init container that keeps running (a sidecar). */
  readonly restartPolicy?: string | null;
  readonly ports?: readonly ContainerPort[] | null;
}

export interface ContainerPort {
  readonly name?: string | null;
  readonly containerPort?: number;
  readonly protocol?: string | null;
}

export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

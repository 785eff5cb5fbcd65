import type { ActorSettings, ReceptionistSettings, SingletonSettings } from "@rollcall/actors";
import type { Backoff, ServiceDiscovery } from "@rollcall/core";
import type { Backend } from "@rollcall/core/backend";
import type { Lease } from "@rollcall/core/lease";
import type { Logger, MembershipSettings, Secret, TlsSettings } from "@rollcall/membership";
import type { DependencyContainer } from "tsyringe";
import type { HostChoice } from "./host-choice.js";

/**
 * Settings of a node. `ClusterSystem.start` passes them with the defaults to its `configure` function, for it to
 * change. Durations are milliseconds.
 */
export interface ClusterSettings extends MembershipSettings {
  /** The address of this node, and what it tells other nodes about itself. */
  node: {
    /**
     * Host name or IP address at which other nodes reach this node. `auto` finds one of this machine's addresses.
     * `{ subnet }`, `{ interface }` and `{ family }` do so among some of them; a subnet can also be a string such as
     * `10.0.0.0/16`. Default `127.0.0.1`.
     */
    get host(): string;
    set host(value: string | HostChoice);
    /** Port at which other nodes reach this node, also as a string of digits. 0 takes any free port. Default 7337. */
    get port(): number;
    set port(value: number | string);
    /** Address to listen on if it differs from `host`, such as `0.0.0.0` or `::` in a container. Default: `host`. */
    bindHost: string | undefined;
    /** Port to listen on if it differs from `port`, as behind a port mapping. Default: `port`. */
    get bindPort(): number | undefined;
    set bindPort(value: number | string | undefined);
    /** How long an automatic `host` waits for the network, or for a listing that decides. Default 15,000. */
    hostTimeoutMs?: number | undefined;
    /**
     * Data that this node sends in a handshake, for the `admission` hook of other nodes. At most 1,024 bytes as JSON.
     * Other nodes do not verify it, and without a secret or TLS any process that connects can read it. Default: none.
     */
    metadata: Record<string, string>;
    /**
     * What this node is for, such as `worker`. All members see it as `member.attributes`, like `zone` and `version`. At
     * most 16 texts of letters, digits, dots, dashes and underscores. Default: none.
     */
    roles?: readonly string[] | undefined;
    /** Where this node runs, such as `eu-central-1a`: a text like those of `roles`. Default: none. */
    zone?: string | undefined;
    /**
     * The version of your program, such as `1.4.2`. With it, a rolling update moves each entity, singleton and job once.
     * Default: none.
     */
    version?: string | undefined;
  };
  /** Finds other nodes. Without it, they meet through `cluster.join`. The system does not dispose it. Default: none. */
  discovery: ServiceDiscovery | undefined;
  /**
   * All that one server can do for the cluster, such as `postgresBackend({ url })`. It fills the settings for running
   * safely that the program has not set, and has the store for `store: true`. The system disposes what it has opened.
   * Default: none.
   */
  backend?: Backend | undefined;
  /**
   * Makes this node a client, for a script or a web tier. A client calls actors and uses topics. It hosts nothing, is not
   * a member, and reconnects by itself. It ignores its ports, `announce`, and the settings by which members decide.
   * Default `false`.
   */
  client?: boolean | undefined;
  /** Whether the node announces itself through `discovery`, if that can announce. Default `true`. */
  announce: boolean;
  /**
   * A registry that gives leases, such as `etcdLease({ … })`, for `lease()`, for fencing tokens, and where other settings
   * name none of their own. The system does not dispose it. Default: none.
   */
  lease: Lease | undefined;
  /**
   * A secret that all nodes of the system share. Both sides of a connection prove that they know it before they
   * exchange anything else. It has at least 16 bytes that cannot be guessed, as `openssl rand -base64 32` makes them. A
   * string counts as UTF-8; `{ file }` names a file that contains the secret. Of several secrets, the node proves the
   * first and accepts all, so that the secret can be changed while the cluster runs. It encrypts nothing after the
   * handshake: use `tls` for that. A backend takes it from `ROLLCALL_SECRET` or `ROLLCALL_SECRET_FILE`, and
   * one with a store generates a secret otherwise. Default: none, and any process that reaches the port can join.
   */
  secret: Secret | undefined;
  /**
   * Certificates for connections over TLS. The code for TLS is loaded only if this is set. Default: no TLS, and any
   * process on the network path can read the traffic.
   */
  tls: TlsSettings | undefined;
  /**
   * Makes `secret` or `tls` optional, so that rolling restarts can add or remove it. The node uses the named protection
   * where a peer has it, and meets the other peers as it would without that setting. With a backend, the default is the
   * variable `ROLLCALL_TRANSITION`. Default: none.
   */
  transition?: "secret" | "tls" | undefined;
  /**
   * Allows the node to listen beyond this machine although neither `secret` nor `tls` restricts access. Otherwise such
   * a node fails to start with `INSECURE`. It also turns off the secret that a backend with a store generates. A backend
   * that generates none turns this on if it chooses `node.host`, unless the program assigns `secret` or `insecure`.
   * Default `false`.
   */
  insecure: boolean;
  /**
   * Receives the log lines of the node: a pino logger, `console`, or `quietLogger`, which turns logging off. Default:
   * `stderrLogger`, which writes warnings and errors to stderr.
   */
  logger: Logger;
  /** Attempts to join the nodes that `discovery` lists. */
  join: {
    /** Maximum number of join attempts at a time. More find a separate cluster sooner, and load it more. Default 3. */
    maxConcurrentJoins: number;
    /**
     * Delay after a failed join attempt. It starts low because at a cold start the other nodes are often not listening
     * yet. Default: 10 ms, doubled up to 3 s, ± 20 %, and 30 s after 32 failures.
     */
    backoff: Backoff;
  };
  /** What this node does after the cluster has downed or removed it. */
  onDown: {
    /**
     * `shutdown` stops the node, `none` leaves it running, and a function is called instead. In each case, a node that
     * was downed stops its singletons, entities and jobs at once, and cannot return to the cluster. Default `shutdown`.
     */
    action: "shutdown" | "none" | (() => void);
    /** Delay before the action. Default 3,000. */
    delayMs: number;
  };
  /** How a node leaves the cluster gracefully. */
  leave: {
    /** Time limit for each step of a graceful leave. Default 2,000. */
    stepTimeoutMs: number;
  };
  /** Subscriptions to the events of the cluster. */
  events: {
    /** Maximum number of events that wait for a subscriber. Beyond it, the next event is `lagged`. Default 1,000. */
    buffered: number;
  };
  /** Calls to actors. */
  actors: ActorSettings;
  /** Actors with one instance in the cluster. */
  singletons: SingletonSettings;
  /** How nodes exchange the actors that are registered with the receptionist. */
  receptionist: ReceptionistSettings;
  /**
   * Replaces parts by registering `CLUSTER_TOKENS` or `JOIN_TOKENS` in the system's own container. Resolving a token there
   * gives its default. Default: none.
   */
  register: ((container: DependencyContainer) => void) | undefined;
  /**
   * The tsyringe container of the application, also of another copy or version. The system's own container descends from
   * it. Default: none, or with `register` the global container of Rollcall's copy of tsyringe.
   */
  container?: { createChildContainer(): unknown } | undefined;
}

import { SimulatedNetwork, seededRandom, VirtualClock } from "@rollcall/testkit";
import { Associations } from "../../src/connections/associations.js";
import type { AssociationsContext } from "../../src/connections/associations-context.js";
import type { Reject } from "../../src/connections/handshake/handshake-message.js";
import { type Authentication, noAuthentication } from "../../src/connections/handshake/handshake-session.js";
import type { AdmissionView } from "../../src/connections/handshake/offer-checks.js";
import { type KnownSecret, secretAuthentication } from "../../src/connections/handshake/secret-session.js";
import { type Logger, quietLogger } from "../../src/logging/logger.js";
import type { UniqueNode } from "../../src/members/node.js";
import type { AdmissionHook } from "../../src/settings/membership-settings.js";
import type { Connection, OwnConnection, Transport } from "../../src/transport/transport.js";
import { node } from "./nodes.js";

type AssociationsOptions = AssociationsContext["options"];

const OPTIONS: AssociationsOptions = {
  connectTimeoutMs: 500,
  handshakeTimeoutMs: 2_000,
  admissionTimeoutMs: 1_000,
  maxHandshakes: 16,
  maxHandshakesPerAddress: 16,
  maxAssociations: 100,
  maxFrameBytes: 1_000_000,
  bufferedFrames: 1_000,
  bufferedBytes: 1_000_000,
};

/** A node that has only associations. It sends texts and records those that it receives. */
export interface Talker {
  readonly self: UniqueNode;
  readonly associations: Associations;
  /** The received texts with their senders, in the order of arrival. */
  readonly heard: { readonly from: string; readonly text: string }[];
  readonly rejections: Reject[];
  /** The side that refused, for each rejection. */
  readonly refusedBy: ("us" | "them")[];
  /** The hosts of the peers whose connections were lost. */
  readonly lost: string[];
  /** Whether to reconnect to a peer. Default: always. */
  isWanted: (nodeId: string) => boolean;
  view: AdmissionView;
  say(to: Talker, ...texts: string[]): void;
}

type Parts = Pick<AssociationsContext, "admission" | "authentication" | "clock" | "logger" | "random" | "transport">;

/** A talker on any transport. It does not listen yet. */
export function createTalker(self: UniqueNode, parts: Parts, options: Partial<AssociationsOptions> = {}): Talker {
  const talker: Talker = {
    self,
    heard: [],
    rejections: [],
    refusedBy: [],
    lost: [],
    isWanted: () => true,
    view: {
      self,
      member: (id) =>
        id === self.id ? { node: self, status: "up", reachability: "reachable", upNumber: 1 } : undefined,
      isTombstoned: () => false,
      hasRoom: (id) => talker.associations.hasRoom(id),
      side: () => ({ lowest: self, members: 1 }),
    },
    associations: new Associations({
      ...parts,
      options: { ...OPTIONS, ...options },
      view: {
        self,
        member: (id) => talker.view.member(id),
        isTombstoned: (id) => talker.view.isTombstoned(id),
        hasRoom: (id) => talker.view.hasRoom(id),
        side: () => talker.view.side(),
      },
      metadata: undefined,
      isWanted: (id) => talker.isWanted(id),
      onAssociated: () => {},
      onUnreached: () => {},
      onDissociated: (peer) => talker.lost.push(peer.host),
      onReplaced: () => {},
      onFrame: (peer, frame) => talker.heard.push({ from: peer.host, text: Buffer.from(frame).toString() }),
      onRefused: ({ rejection, refusedBy }) => {
        talker.rejections.push(rejection);
        talker.refusedBy.push(refusedBy);
      },
    }),
    say(to, ...texts) {
      for (const text of texts) talker.associations.send(to.self, Buffer.from(text));
    },
  };
  return talker;
}

/** A secret with seeded nonces. */
export function withSecret(secret: KnownSecret = "a secret of the cluster", seed = 1): Authentication {
  const random = seededRandom(`${seed} nonces`);
  return secretAuthentication(secret, () => Uint8Array.from({ length: 32 }, () => Math.floor(random() * 256)));
}

/** For `Talkers.wrap`: replaces some members of each connection. */
export function changing(change: (connection: OwnConnection, host: string) => Partial<OwnConnection>) {
  return (transport: Transport, host: string): Transport => {
    const changed = (connection: Connection): Connection => {
      const changes = change(connection, host);
      return new Proxy(connection, {
        get(target, name) {
          const value = Reflect.get(name in changes ? changes : target, name);
          return typeof value === "function" ? value.bind(target) : value;
        },
      });
    };
    return {
      listen: (at, onConnection) => transport.listen(at, (connection) => onConnection(changed(connection))),
      connect: async (to, timeoutMs, signal) => changed(await transport.connect(to, timeoutMs, signal)),
    };
  };
}

/** Talkers on a simulated network. */
export class Talkers {
  readonly clock = new VirtualClock();
  readonly random: () => number;
  readonly network: SimulatedNetwork;
  readonly #options: AssociationsOptions;
  /** The authentication of talkers that are added from now on. */
  authentication: Authentication = noAuthentication;
  /** The admission hook of talkers that are added from now on. */
  admission: AdmissionHook | undefined;
  /** The logger of talkers that are added from now on. */
  logger: Logger = quietLogger;
  /** Wraps the transport of talkers that are added from now on. */
  wrap: (transport: Transport, host: string) => Transport = (transport) => transport;

  constructor(seed = 1, latencyMs: readonly [number, number] = [0.2, 1], options: Partial<AssociationsOptions> = {}) {
    this.random = seededRandom(seed);
    this.network = new SimulatedNetwork({ clock: this.clock, random: this.random, latencyMs });
    this.#options = { ...OPTIONS, ...options };
  }

  /** Adds a talker, which listens by default. */
  async add(number: number, incarnation = 0, listens = true, own: Partial<AssociationsOptions> = {}): Promise<Talker> {
    const self = node(number, incarnation);
    const transport = this.wrap(this.network.transport(self.host), self.host);
    const { admission, authentication, clock, logger, random } = this;
    const talker = createTalker(
      self,
      { admission, authentication, clock, logger, random, transport },
      { ...this.#options, ...own },
    );
    if (listens) await transport.listen(self, (connection) => talker.associations.acceptor.accept(connection));
    return talker;
  }

  /** Adds two talkers. The first one has the lower address. */
  async pair(): Promise<[Talker, Talker]> {
    return [await this.add(1), await this.add(2)];
  }

  /**
   * Two talkers dial each other within 60 ms, while each sends eight texts to the other, one every `everyMs`.
   *
   * @returns the results of both dials, after `withinMs`
   */
  async cross(a: Talker, b: Talker, everyMs: number, withinMs: number): Promise<unknown[]> {
    const dials: Promise<unknown>[] = [];
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      this.clock.schedule(this.random() * 60, () => dials.push(from.associations.dial(to.self, to.self.id)));
      for (const text of EIGHT_WORDS) {
        this.clock.schedule(this.random() * 5 + Number(text) * everyMs, () => from.say(to, text));
      }
    }
    await this.clock.advance(withinMs);
    return Promise.all(dials);
  }

  /** Stops all talkers and returns the remaining timers and connections. */
  async end(...talkers: Talker[]): Promise<{ pending: number; connections: number }> {
    for (const { associations } of talkers) associations.stop();
    await this.clock.advance(5_000);
    return { pending: this.clock.pending, connections: this.network.connections };
  }
}

/** The texts that both talkers receive; see {@link Talkers.cross}. */
export const EIGHT_WORDS = count(1, 8);
export const BOTH_ASSOCIATED = [{ kind: "associated" }, { kind: "associated" }];
export const NOTHING_LEFT = { pending: 0, connections: 0 };

/** Numbers as texts. */
export function count(from: number, to: number): string[] {
  return Array.from({ length: to - from + 1 }, (_, at) => String(from + at));
}

/** The texts that one talker received from another, in the order of arrival. */
export function heardFrom(talker: Talker, other: Talker): string[] {
  return talker.heard.filter(({ from }) => from === other.self.host).map(({ text }) => text);
}

/**
 * One node with the packages of a folder: `node.ts SETUP`, with {@link NodeSetup} as JSON. Executes requests of its
 * parent process, and ends with it.
 */

import { subscribe } from "node:diagnostics_channel";
import { setTimeout as pause } from "node:timers/promises";
import { inspect } from "node:util";
import { ClusterSystem, leaseMajority, type UniqueNode } from "@rollcall/cluster";
import {
  type ActorRef,
  DistributedActor,
  errorType,
  receptionKey,
  type SingletonHooks,
} from "@rollcall/cluster/actors";
import type { ServiceDiscovery } from "@rollcall/core";
import type { HeldLease, Lease } from "@rollcall/core/lease";
import { openAdapter, readSetup, serve } from "../../harness/processes/parent.ts";
import type { NodeSetup, NumberGiven, View } from "../support/protocol.ts";
import { fileLease } from "./file-lease.ts";

const setup = readSetup<NodeSetup>();

// Each call has a context.
const tenants = new Set<string>();
const contextOf = (call: unknown) => (call as { readonly context: Record<string, string> }).context;
subscribe("tracing:rollcall.call:start", (call) => void Object.assign(contextOf(call), { tenant: "acme" }));
subscribe("tracing:rollcall.handle:start", (call) => void tenants.add(contextOf(call).tenant ?? "unknown"));

class OutOfStock extends Error {
  override name = "OutOfStock";
}

class Clerk extends DistributedActor.with("echo", "tenants", "sell", "callBack") {
  echo(value: unknown): unknown {
    return value;
  }

  /** The tenants of earlier calls, from their contexts. */
  tenants(): string[] {
    return [...tenants].sort();
  }

  sell(): never {
    throw new OutOfStock("none left");
  }

  /** Calls the given actor. */
  callBack(clerk: ActorRef<Clerk>, value: unknown): Promise<unknown> {
    return clerk.echo(value);
  }
}

interface NumbersState {
  readonly last: number;
  readonly ballast: Uint8Array;
}

class Numbers extends DistributedActor.with("next") implements SingletonHooks<NumbersState> {
  #last = 0;

  next(): NumberGiven {
    const fence = setup.lease === undefined ? {} : { fence: this.context.fence };
    return { number: ++this.#last, by: address, ...fence };
  }

  onActivate(state?: NumbersState): void {
    this.#last = state?.last ?? 0;
  }

  onPassivate(): NumbersState {
    return { last: this.#last, ballast: new Uint8Array(setup.ballast ?? 0) };
  }
}

/** What the node has logged as an error. */
const errors: string[] = [];
const ignored = () => {};
const error = (details: object, message: string) => void errors.push(`${message} ${inspect(details)}`);

const discovery = setup.discovery && (await openAdapter<ServiceDiscovery>(setup.discovery));
const registryLease = setup.registryLease && (await openAdapter<Lease>(setup.registryLease));
let held: HeldLease | undefined;
const lease = setup.lease && fileLease(setup.lease);
const system = await ClusterSystem.start("orders", (settings) => {
  settings.node.port = setup.port;
  settings.logger = { debug: ignored, info: ignored, warn: ignored, error };
  settings.discovery = discovery;
  if (setup.formationOf !== undefined) settings.formation.minimumMembers = setup.formationOf;
  if (lease) {
    settings.lease = lease;
    settings.downing = leaseMajority();
  }
  if (setup.zone !== undefined) settings.node.zone = setup.zone;
  settings.secret = setup.secret;
  settings.tls = setup.tls;
  if (setup.transition !== undefined) settings.transition = setup.transition;
  settings.actors.callTimeoutMs = setup.callTimeoutMs ?? settings.actors.callTimeoutMs;
  settings.actors.types = [errorType(OutOfStock)];
});
const { cluster } = system;
const { address } = cluster.self;
/** The interval between two calls of {@link answers.take}, in milliseconds. */
const PACE_MS = 5;
let taking: Promise<NumberGiven[]> | undefined;
let hasEnough = false;
const CLERKS = receptionKey<Clerk>("clerks");
const clerk = system.spawn({ actor: Clerk, name: "clerk", reentrant: true });
system.receptionist.register(CLERKS, clerk);
const numbers = setup.hosts ? system.singleton.host("numbers", Numbers) : system.singleton.proxy("numbers", Numbers);
for (const contact of setup.contacts ?? []) void cluster.join(contact);

const answers = {
  address: () => address,
  view(): View {
    const members = [...cluster.membership].map(({ node, status }) => `${node.address} ${status}`).sort();
    return { members, leader: cluster.leader?.node.address };
  },
  /** The zones of the members that say theirs, in the order of their addresses. */
  zones: () => [...cluster.membership].flatMap(({ attributes }) => attributes?.zone ?? []),
  /** The addresses that its discovery lists. */
  async listed(): Promise<string[]> {
    const listing = (await discovery?.lookup()) ?? [];
    return listing.map(({ host, port }) => `${host}:${port}`).sort();
  },
  /** Calls the actor of another node directly, and through a reference to this node's actor. */
  async call(other: string, value: unknown): Promise<unknown[]> {
    const remote = system.resolve(Clerk, { node: at(other), name: "clerk" });
    return [await remote.echo(value), await remote.callBack(clerk, value)];
  },
  /** Sends so many bytes to another node and back. @returns the number of bytes, or the code of the error */
  echoBytes: (other: string, bytes: number): Promise<unknown> =>
    system
      .resolve(Clerk, { node: at(other), name: "clerk" })
      .echo(new Uint8Array(bytes))
      .then(
        (echoed) => (echoed as Uint8Array).length,
        (error) => error.code,
      ),
  /** The tenants that the actor of this node has served. */
  tenants: () => clerk.tenants(),
  /** The error of a failing call to another node. */
  async failure(other: string): Promise<string> {
    const remote = system.resolve(Clerk, { node: at(other), name: "clerk" });
    const error: unknown = await remote.sell().catch((reason: unknown) => reason);
    return error instanceof OutOfStock ? `OutOfStock: ${error.message}` : String(error);
  },
  /** The answers of all actors that the receptionist lists. */
  clerks(): Promise<unknown[]> {
    return Promise.all(system.receptionist.lookup(CLERKS).map((found) => found.echo("here")));
  },
  next: () => numbers.next(),
  /** Calls the singleton continuously until {@link answers.taken} is called. */
  async take(): Promise<void> {
    const first = await numbers.next();
    taking = (async () => {
      const taken = [first];
      for (let isLast = false; !isLast; await pause(PACE_MS)) {
        isLast = hasEnough;
        taken.push(await numbers.next());
      }
      return taken;
    })();
  },
  /** The received numbers, including one that was requested after this call. */
  async taken(): Promise<NumberGiven[]> {
    hasEnough = true;
    return (await taking) ?? [];
  },
  /** Tries once to take a key of the registry's lease. @returns its token, or undefined if it has another owner */
  async acquire(key: string): Promise<number | undefined> {
    held = await registryLease?.acquire(key, { owner: address });
    return held?.token;
  },
  release: async () => held?.release(),
  errors: () => errors,
  async leave(): Promise<string[]> {
    await system.shutdown();
    return errors;
  },
};
export type Answers = typeof answers;

function at(other: string): UniqueNode {
  const member = [...cluster.membership].find(({ node }) => node.address === other);
  if (member === undefined) throw new Error(`${other} is not a member`);
  return member.node;
}

serve(answers);

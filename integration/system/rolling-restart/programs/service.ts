/**
 * One process of the service: `service.ts SETUP`, with {@link ServiceSetup} as JSON. Each request calls a singleton and
 * an actor of another node. Prints a line when it listens, and ends after SIGTERM.
 */

import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import { ClusterSystem, keepMajority } from "@rollcall/cluster";
import { type ActorRef, DistributedActor, isActorError, receptionKey } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { inMemoryDiscovery } from "@rollcall/core";
import { managementServer } from "@rollcall/management";
import { readSetup } from "../../../harness/processes/parent.ts";
import type { ServiceSetup } from "../setup.ts";

const setup = readSetup<ServiceSetup>();

class Numbers extends DistributedActor.with("next") {
  #last = 0;

  next(): number {
    return ++this.#last;
  }

  onActivate(last = 0): void {
    this.#last = last;
  }

  onPassivate(): number {
    return this.#last;
  }
}

class Greeter extends DistributedActor.with("greet") {
  greet(name: string): string {
    return `Hello, ${name}`;
  }
}

const GREETERS = receptionKey<Greeter>("greeters");

const system = await ClusterSystem.start("orders", (settings) => {
  settings.node.port = setup.port;
  settings.discovery = inMemoryDiscovery(setup.contacts);
  settings.announce = false;
  settings.downing = keepMajority();
  settings.formation.minimumMembers = setup.contacts.length;
  // Only against what never comes: a call may wait while a busy machine starts a process.
  settings.actors.callTimeoutMs = 30_000;
});
const numbers = system.singleton.host("numbers", Numbers);
const own = system.spawn(Greeter);
system.receptionist.register(GREETERS, own);

/** Asks the actors of other nodes in turn until one answers. A node that leaves refuses calls without handling them. */
async function greet(number: number): Promise<string> {
  const greeters = system.receptionist.lookup(GREETERS).filter((greeter) => String(greeter) !== String(own));
  const inTurn: ActorRef<Greeter>[] = greeters.map((_, at) => greeters[(at + number) % greeters.length] ?? own);
  for (const greeter of inTurn) {
    try {
      return await greeter.greet(`order ${number}`);
    } catch (error) {
      if (!isActorError(error) || error.code !== "SHUT_DOWN") throw error;
    }
  }
  return await own.greet(`order ${number}`);
}

async function answer(response: ServerResponse): Promise<void> {
  try {
    response.end(await greet(await numbers.next()));
  } catch (error) {
    response.writeHead(500).end(String(error));
  }
}

const server = createServer((_, response) => void answer(response)).listen(setup.http, "127.0.0.1");
gracefulShutdown(system, { servers: [server], graceMs: setup.graceMs });
await once(server, "listening");
await managementServer(system, { port: setup.management });

console.log("listens");

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { inspect, isDeepStrictEqual } from "node:util";
import type { Cleanup } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { Fixture } from "../../workspace/fixture.ts";
import type { Answers } from "../programs/node.ts";
import type { NodeSetup, Request, Response } from "./protocol.ts";
import type { Packages } from "./released-packages.ts";

const PROGRAM = fileURLToPath(new URL("../programs/node.ts", import.meta.url));
/** The interval between checks, in milliseconds. */
const LOOK_AGAIN_MS = 20;

/** A node in a separate process, with the packages of a release or of today. */
export class NodeProcess {
  address = "";
  readonly exited: Promise<unknown>;
  readonly #child: ChildProcess;
  readonly #open = new Map<number, (response: Response) => void>();
  #asked = 0;
  #said = "";

  private constructor(setup: NodeSetup, onEnd: Cleanup) {
    const stdio = ["ignore", "pipe", "pipe", "ipc"] as const;
    this.#child = fork(PROGRAM, [JSON.stringify(setup)], { serialization: "advanced", stdio: [...stdio] });
    for (const output of [this.#child.stdout, this.#child.stderr]) {
      output?.on("data", (chunk: Buffer) => {
        this.#said += chunk.toString();
      });
    }
    this.#child.on("message", (response: Response) => this.#respond(response));
    this.exited = once(this.#child, "exit").then(() => {
      for (const id of this.#open.keys()) this.#respond({ id, error: `The process ended. Its output: ${this.#said}` });
    });
    onEnd(() => this.kill());
  }

  /** Resolves when the node listens. It ends with the test. */
  static async start(setup: NodeSetup, onEnd: Cleanup): Promise<NodeProcess> {
    const node = new NodeProcess(setup, onEnd);
    node.address = (await node.#response(0)) as string;
    return node;
  }

  /** Sends a request to the program. @returns its answer */
  async ask<Name extends keyof Answers>(
    name: Name,
    ...args: Parameters<Answers[Name]>
  ): Promise<Awaited<ReturnType<Answers[Name]>>> {
    const id = ++this.#asked;
    const response = this.#response(id);
    this.#child.send({ id, name, args } satisfies Request, (error) => {
      if (error) this.#respond({ id, error: `The process has ended. Its output: ${this.#said}` });
    });
    return (await response) as Awaited<ReturnType<Answers[Name]>>;
  }

  /** Repeats a request until the answer is as expected. Errors are retried. */
  async answers<Name extends keyof Answers>(
    wanted: Awaited<ReturnType<Answers[Name]>>,
    name: Name,
    ...args: Parameters<Answers[Name]>
  ): Promise<void> {
    const giveUpAt = performance.now() + IN_TIME_MS;
    for (;;) {
      const answer = await this.ask(name, ...args).catch(String);
      if (isDeepStrictEqual(answer, wanted)) return;
      if (performance.now() > giveUpAt || this.#child.exitCode !== null) {
        throw new Error(`${this.address} answers ${name} with ${inspect(answer)}, not ${inspect(wanted)}`);
      }
      await pause(LOOK_AGAIN_MS);
    }
  }

  /** Asks the node to leave. Resolves when the process has ended. @returns the errors that the node has logged */
  async leave(): Promise<readonly string[]> {
    const errors = await this.ask("leave");
    this.#child.disconnect();
    await this.exited;
    return errors;
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.exited;
  }

  #respond(response: Response): void {
    this.#open.get(response.id)?.(response);
    this.#open.delete(response.id);
  }

  async #response(id: number): Promise<unknown> {
    const { value, error } = await new Promise<Response>((resolve) => this.#open.set(id, resolve));
    if (error !== undefined) throw new Error(`${this.address}: ${error}`);
    return value;
  }
}

/** Starts a node on a free port. */
export async function startNode({ folder }: Packages, setup: Partial<NodeSetup>, onEnd: Cleanup): Promise<NodeProcess> {
  return NodeProcess.start({ packages: folder, port: await freePort(), ...setup }, onEnd);
}

/** The path of a file for `NodeSetup.lease`. */
export function leaseFile(onEnd: Cleanup): string {
  const folder = new Fixture({});
  onEnd(() => folder[Symbol.dispose]());
  return join(folder.root, "leases");
}

/**
 * Starts one node for each of these packages, and waits until they form one cluster. Each joins the previous one. The
 * first has the lowest address and is the leader.
 */
export async function startCluster(
  packages: readonly Packages[],
  setup: Partial<NodeSetup> | ((packages: Packages) => Partial<NodeSetup>),
  onEnd: Cleanup,
): Promise<[NodeProcess, ...NodeProcess[]]> {
  const ports = await Promise.all(packages.map(() => freePort()));
  ports.sort((a, b) => a - b);
  const starting = packages.map((each, index) => {
    const contacts = index === 0 ? [] : [`127.0.0.1:${ports[index - 1]}`];
    const own = typeof setup === "function" ? setup(each) : setup;
    // Otherwise two clusters can form on a busy machine, and one of them ends when they meet.
    const formationOf = packages.length;
    return startNode(each, { port: ports[index] as number, contacts, formationOf, ...own }, onEnd);
  });
  const nodes = (await Promise.all(starting)) as [NodeProcess, ...NodeProcess[]];
  await eachSeesAll(nodes);
  return nodes;
}

/** Resolves when each of these nodes sees exactly all of them up, and the lowest address as the leader. */
export async function eachSeesAll(nodes: readonly NodeProcess[]): Promise<void> {
  const addresses = nodes.map(({ address }) => address).sort();
  const view = { members: addresses.map((address) => `${address} up`), leader: addresses[0] };
  await Promise.all(nodes.map((node) => node.answers(view, "view")));
}

import type { ClusterRecord } from "../../../src/record/cluster-record.js";
import { Agenda } from "./agenda.js";
import { ModelNetwork } from "./model-network.js";
import { ModelNode, type NodeEvent, type NodeOptions } from "./model-node.js";
import { ModelRegistry, type RegistryLink, TTL_MS } from "./model-registry.js";

/** `cluster` ends just after the first renewal of the lease. */
const FORMED_MS = TTL_MS / 3 + 100;
/** A value that no node understands, so that the entry counts as one without a promise. */
const NO_PROMISE = "none" as never;
const PORT = 7337;
/** More events than this without progress of the time are a loop. */
const EVENTS_AT_ONCE = 10_000;

export interface Observer {
  onEvent?(node: ModelNode, event: NodeEvent): void;
  onCommand?(): void;
  /** Called after each event and each command. */
  check?(): void;
}

/** A registry, a network and nodes, which follow the commands of {@link run}. */
export class World {
  readonly agenda = new Agenda();
  readonly registry = new ModelRegistry(this.agenda);
  readonly network = new ModelNetwork(this.agenda);
  readonly observers: Observer[] = [];
  /** When the command `cluster` has ended. */
  formedAt = 0;
  #backup: ClusterRecord | undefined;

  get nodes(): readonly ModelNode[] {
    return this.network.nodes;
  }

  /**
   * | command | |
   * |---|---|
   * | `cluster a b c` | forms a cluster with a machine for each node. `a b@a` puts b on the machine of a |
   * | `start n` | starts a process. `n@a` starts it on the machine of a, and `n=a` at the address of a |
   * | `crash a b` | kills processes |
   * | `leave a` | the node stops its instances, goes down and writes its farewell. Its process does not end by itself |
   * | `cut a b / c` | cuts each link between the two groups, also for nodes that start later |
   * | `heal` | repairs all links. `heal a / b` repairs one link |
   * | `registry silent a b` | the requests of these nodes time out. Also `refused`, `read-only` and `up` |
   * | `latency 400` | the milliseconds that a request to the registry takes |
   * | `notice 4000 a b` | these nodes miss a member so many milliseconds after a cut. Default: at once |
   * | `backup`, `restore` | saves the record, and puts it back |
   * | `drop-lease` | the registry loses the lease of the formation |
   * | `wait 1000` | lets milliseconds pass |
   *
   * A name in `cluster` and `start` can end in `:unpromised`, `:recordless`, `:refused` or `:continue`.
   */
  run(command: string): void {
    const [verb, ...words] = command.split(" ");
    const [first = "", ...rest] = words;
    const { network, registry } = this;
    if (verb === "cluster") this.#form(words);
    else if (verb === "start") this.#start(first);
    else if (verb === "crash") for (const name of words) this.#node(name).end();
    else if (verb === "leave") for (const name of words) this.#node(name).leave();
    else if (verb === "cut") this.#cut(words.slice(0, words.indexOf("/")), words.slice(words.indexOf("/") + 1));
    else if (verb === "heal") network.heal(words.length > 0 ? [first, words.at(-1) ?? ""] : undefined);
    else if (verb === "registry") this.#link(first as RegistryLink, rest);
    else if (verb === "latency") registry.latencyMs = Number(first);
    else if (verb === "notice") for (const name of rest) this.#node(name).noticeMs = Number(first);
    else if (verb === "backup") this.#backup = registry.record;
    else if (verb === "restore") registry.replace(this.#backup, registry.version);
    else if (verb === "drop-lease") registry.dropLease();
    else if (verb === "wait") this.wait(Number(first));
    else throw new Error(`unknown command: ${command}`);
    for (const observer of this.observers) observer.onCommand?.();
    this.#check();
  }

  wait(ms: number): void {
    const { agenda } = this;
    const until = agenda.now + ms;
    for (let atOnce = 0; atOnce < EVENTS_AT_ONCE; atOnce++) {
      let at = agenda.nextAt;
      let due: ModelNode | undefined;
      for (const node of this.nodes) {
        const { nextAt } = node;
        if (nextAt >= at) continue;
        at = nextAt;
        due = node;
      }
      if (at > agenda.now) atOnce = 0;
      agenda.now = Math.max(agenda.now, Math.min(at, until));
      if (at > until) return;
      if (due === undefined) agenda.runNext();
      else due.wake();
      this.#check();
    }
    throw new Error(`the time stands still at ${agenda.now} ms`);
  }

  #check(): void {
    for (const observer of this.observers) observer.check?.();
  }

  #node(name: string): ModelNode {
    const node = this.nodes.find(({ options }) => options.name === name);
    if (node === undefined) throw new Error(`no node has the name ${name}`);
    return node;
  }

  #form(specs: readonly string[]): void {
    for (const spec of specs) {
      this.#start(spec);
      this.wait(200);
    }
    this.wait(FORMED_MS - this.agenda.now);
    this.formedAt = this.agenda.now;
    if (this.nodes.some(({ work }) => work !== "running")) throw new Error("the cluster has not formed");
  }

  #start(spec: string): void {
    const [where = "", ...flags] = spec.split(":");
    const [name = "", relation, other = name] = where;
    const options: NodeOptions = {
      name,
      host: `host-${other}`,
      port: relation === "@" ? PORT + this.nodes.length : PORT,
      withoutRegistry: flags.includes("continue") ? "continue" : flags.includes("unpromised") ? NO_PROMISE : "suspend",
      keepsRecord: !flags.includes("recordless"),
      isRefused: flags.includes("refused"),
    };
    const { agenda, network, observers, registry } = this;
    const onEvent = (node: ModelNode, event: NodeEvent) => {
      for (const observer of observers) observer.onEvent?.(node, event);
    };
    const node = new ModelNode(options, { agenda, registry, network, onEvent });
    network.nodes.push(node);
    node.start();
    network.reconnect(registry.latencyMs);
  }

  #cut(ones: readonly string[], others: readonly string[]): void {
    for (const one of ones) for (const other of others) this.network.cut(one, other);
  }

  #link(link: RegistryLink, names: readonly string[]): void {
    for (const name of names) this.#node(name).registryLink = link;
    if (link === "up") this.network.reconnect();
  }
}

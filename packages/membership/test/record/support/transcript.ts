import { type ClusterRecord, isBySuccessor } from "../../../src/record/cluster-record.js";
import type { ModelNode, NodeEvent } from "./model-node.js";
import { type Observer, World } from "./world.js";

const INDENT = "  ";

/**
 * Runs the commands of a transcript, and writes what happens below each of them. Lines that begin with `#` are comments,
 * and indented lines are the output of an earlier run. `World.run` lists the commands. One more belongs to transcripts:
 * `reads` prints how often each node has read the record since the last such command.
 */
export function replay(transcript: string): string {
  const world = new World();
  const narrator = new Narrator(world);
  world.observers.push(narrator);
  const lines = transcript.split("\n").filter((line) => !line.startsWith(INDENT));
  return lines.flatMap((line) => [line, ...(line === "" || line.startsWith("#") ? [] : narrator.run(line))]).join("\n");
}

/**
 * Leaves out routine: reads, dials, repetitions of an accusation, and a line that a node has just had. Nodes without the
 * registry keep exchanging "doubt" and "vouch", so each of those lines appears once below a command.
 */
class Narrator implements Observer {
  readonly #world: World;
  readonly #lines: string[] = [];
  readonly #reads = new Map<string, number>();
  /** What has been told of each node since it last changed anything. */
  readonly #told = new Map<ModelNode, Set<string>>();
  readonly #exchanges = new Set<string>();
  #record = "";

  constructor(world: World) {
    this.#world = world;
  }

  run(command: string): string[] {
    if (command === "reads") return [INDENT + this.#takeReads()];
    this.#exchanges.clear();
    this.#world.run(command);
    const lines = this.#lines.splice(0);
    if (command === "restore") this.#record = "";
    if (!command.startsWith("cluster")) return lines;
    this.#reads.clear();
    return [`${INDENT}the record has ${this.#record}`];
  }

  onEvent(node: ModelNode, event: NodeEvent): void {
    const { name } = node.options;
    if (event.kind === "read") this.#reads.set(name, (this.#reads.get(name) ?? 0) + 1);
    const text = this.#describe(event);
    const told = this.#told.get(node) ?? new Set();
    if (text === undefined || told.has(text)) return;
    if (event.kind === "send" && ["doubt", "vouch"].includes(event.message.kind)) {
      if (this.#exchanges.has(name + text)) return;
      this.#exchanges.add(name + text);
    } else if (event.kind === "send" || event.kind === "callRoll") told.add(text);
    else told.clear();
    this.#told.set(node, told);
    const { agenda, formedAt } = this.#world;
    this.#lines.push(`${INDENT}${((agenda.now - formedAt) / 1_000).toFixed(2).padStart(5)} ${name} ${text}`);
  }

  #takeReads(): string {
    const counts = this.#world.nodes.map(({ options: { name } }) => `${name}: ${this.#reads.get(name) ?? 0}`);
    this.#reads.clear();
    return counts.join(", ");
  }

  #describe(event: NodeEvent): string | undefined {
    switch (event.kind) {
      case "wrote": {
        const before = this.#record;
        this.#record = this.#summary(event.record);
        return this.#record === before ? undefined : `writes ${this.#record}`;
      }
      case "became":
        return event.state === "lease: asking" ? undefined : event.state;
      case "member":
        return `${event.state} ${this.#names([event.nodeId])}`;
      case "send":
        return `sends "${event.message.kind}" to ${this.#names([event.to.id])}`;
      case "callRoll":
        return "calls the roll";
      case "expel":
        return `is expelled: ${event.reason}`;
      case "log":
        return event.level === "warn" ? `warns: ${event.message}` : undefined;
      default:
        return undefined;
    }
  }

  #summary({ accusation, arbiter, id, members, tombstones }: ClusterRecord): string {
    const founder = this.#names(id.split("-").slice(0, 1));
    const listed = this.#names(members.map((member) => member.id));
    const parts = [`cluster of ${founder}: ${arbiter === "leases" ? "leases decide" : `members ${listed}`}`];
    if (tombstones.length > 0) parts.push(`tombstones ${this.#names(tombstones)}`);
    if (accusation !== undefined) {
      const { accused, by, objectors, size } = accusation;
      const side = isBySuccessor(accusation) ? "successor" : `side of ${size}`;
      parts.push(`${this.#names([by])} (${side}) accuses ${this.#names(Object.keys(accused))}`);
      if (objectors.length > 0) parts.push(`objectors ${this.#names(objectors)}`);
    }
    return `[${parts.join("; ")}]`;
  }

  #names(ids: readonly string[]): string {
    return ids.map((id) => this.#world.nodes.find(({ self }) => self.id === id)?.options.name ?? id).join(" ");
  }
}

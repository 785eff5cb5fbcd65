import {
  type Evidence,
  type ReachabilityDirective,
  SWIM_MESSAGE_KIND,
  Swim,
  type SwimMessage,
  type SwimOptionsInput,
} from "@rollcall/swim";
import { seededRandom } from "../../../testkit/src/seeded-random.ts";

type KindName = keyof typeof SWIM_MESSAGE_KIND;

export interface Sent {
  readonly at: number;
  readonly to: string;
  readonly message: SwimMessage;
}

/** A detector with the id `self`. The test plays the other members. */
export class Machine {
  readonly swim: Swim;
  now = 0;
  readonly sent: Sent[] = [];
  readonly redialled: string[] = [];
  readonly renewed: string[] = [];
  /** For example `b: reachable → suspect (silent)`. */
  readonly changes: string[] = [];
  /** Bytes received from each member. */
  readonly received = new Map<string, number>();
  isOverloaded = false;
  ownsNothing = false;

  constructor(members: readonly string[], options: SwimOptionsInput = {}, seed = 3) {
    const random = seededRandom(seed);
    this.swim = new Swim({
      selfId: "self",
      options,
      random,
      received: (id) => this.received.get(id),
      isOverloaded: () => this.isOverloaded,
      ownsNothing: () => this.ownsNothing,
      now: 0,
      perform: (directive) => {
        if (directive.kind === "send") this.sent.push({ at: this.now, to: directive.to, message: directive.message });
        else if (directive.kind === "redial") this.redialled.push(directive.id);
        else if (directive.kind === "renew") this.renewed.push(directive.id);
        else this.changes.push(inShort(directive));
      },
    });
    for (const id of members) this.swim.add(id, 0);
  }

  /** Advances the time and wakes the machine whenever it asks for it. */
  run(ms: number): this {
    const until = this.now + ms;
    while (this.swim.nextAt <= until) {
      this.now = Math.max(this.now, this.swim.nextAt);
      this.swim.wake(this.now);
    }
    this.now = until;
    return this;
  }

  /** Advances the time until the machine sends a message of this kind, and returns the message. */
  untilSent<K extends KindName>(
    kind: K,
  ): { to: string; message: Extract<SwimMessage, readonly [(typeof SWIM_MESSAGE_KIND)[K], ...unknown[]]> } {
    const seen = this.sent.length;
    const found = () => this.sent.slice(seen).find(({ message }) => message[0] === SWIM_MESSAGE_KIND[kind]);
    for (let steps = 0; found() === undefined; steps++) {
      if (steps > 1000) throw new Error(`The machine sent no ${kind}.`);
      this.run(Math.max(0, this.swim.nextAt - this.now));
    }
    return found() as never;
  }

  receive(from: string, message: SwimMessage): this {
    this.swim.receive(from, message, this.now);
    return this;
  }

  evidence(id: string, evidence: Evidence): this {
    this.swim.evidence(id, evidence, this.now);
    return this;
  }

  /** The messages of one kind since the last call. */
  take(kind?: KindName): Sent[] {
    const all = this.sent.splice(0);
    return kind === undefined ? all : all.filter(({ message }) => message[0] === SWIM_MESSAGE_KIND[kind]);
  }

  /** Answers all pings until the given time has passed. */
  runAnswered(ms: number, answers: (id: string) => boolean = () => true): this {
    const until = this.now + ms;
    let answered = this.sent.length;
    while (this.swim.nextAt <= until) {
      this.run(Math.max(0, this.swim.nextAt - this.now));
      for (; answered < this.sent.length; answered++) {
        const { to, message } = this.sent[answered] as Sent;
        if (message[0] === SWIM_MESSAGE_KIND.ping && answers(to)) this.receive(to, ack(message[1]));
      }
    }
    return this.run(until - this.now);
  }
}

export function ack(sequence: number, incarnation = 0): SwimMessage {
  return [SWIM_MESSAGE_KIND.ack, sequence, incarnation, []];
}

function inShort({ id, from, to, because }: ReachabilityDirective): string {
  return `${id}: ${from} → ${to} (${because})`;
}

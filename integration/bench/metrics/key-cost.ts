import { register } from "@prometheus-io/client";
import { DistributedActor } from "@rollcall/cluster/actors";
import { actorsOf } from "@rollcall/cluster/internal";
import { entities } from "@rollcall/entities";
import { clusterMetrics } from "@rollcall/management";
import { KEYS, type Order } from "../calls/candidate.ts";
import { compare } from "../calls/processor-time.ts";
import { joinNode } from "../lib/start-node.ts";
import { verdicts } from "../lib/verdicts.ts";

const LIMIT = 1.03;

class Clerk extends DistributedActor.with("handle") {
  async handle({ id }: Order): Promise<number> {
    return id;
  }
}

/** Measures what counting by outcome and by key adds to the cheapest call: one within the process. */
export async function measureKeyCost(rounds: number): Promise<void> {
  const system = await joinNode([], (settings) => {
    settings.leadership.minimumMembers = 1;
  });
  clusterMetrics(system, { registry: register });
  const clerks = entities(system).host("clerk", Clerk);
  // One node serves both candidates, so that they share their code and their heap. Only the bench turns counting off.
  const interception: { counter: unknown } = Reflect.get(actorsOf(system), "interception");
  const counting = (counter: unknown) => (order: Order) => {
    interception.counter = counter;
    return clerks.get(`customer-${order.id % KEYS}`).handle(order);
  };
  const calls = { "not counted": counting(undefined), counted: counting(interception.counter) };
  const measured = await compare(calls, 3 * rounds, 100);
  measured.print(`processor time of a call to one of ${KEYS} entities`, { µs: "us" });
  verdicts.atMost("a call that is counted by key", measured.ratio("counted", "not counted", "us"), LIMIT, " × without");
}

import type { ActorServices, TopicExplanation } from "@rollcall/cluster/internal";
import type { Publishers } from "./publishers.js";
import type { Receiver } from "./receiver.js";

/** Maximum number of topics that are listed. */
const EXPLAINED = 100;

/** What `explain()` says of the topics that this node or another one uses. `more` is the number of those left out. */
export function explainTopics(
  services: ActorServices,
  publishers: Publishers,
  receivers: ReadonlyMap<string, Receiver>,
) {
  const elsewhere = [...publishers.names].filter((name) => !receivers.has(name));
  const names = [...receivers.keys().take(EXPLAINED), ...elsewhere].slice(0, EXPLAINED);
  const topics = names.map((name): [string, TopicExplanation] => {
    const { received = 0, missed = 0, subscribers } = receivers.get(name) ?? {};
    const waiting = [...(subscribers ?? [])].reduce((sum, { length }) => sum + length, 0);
    const subscribedBy = [...(publishers.get(name)?.subscribers ?? [])].map((id) => nameOf(services, id));
    return [name, { subscribedBy, subscribersHere: subscribers?.size ?? 0, received, missed, waiting }];
  });
  const totals = { subscribers: 0, waiting: 0 };
  for (const { subscribers } of receivers.values()) {
    totals.subscribers += subscribers.size;
    for (const { length } of subscribers) totals.waiting += length;
  }
  return { topics: Object.fromEntries(topics), more: receivers.size + elsewhere.length - names.length, ...totals };
}

/** The node with an id, as text. */
export function nameOf({ node }: ActorServices, id: string): string {
  return String(node.member(id)?.node ?? id);
}

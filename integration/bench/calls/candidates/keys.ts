import { entities } from "@rollcall/entities";
import { joinNode, startNode } from "../../lib/start-node.ts";
import { type Candidate, KEYS } from "../candidate.ts";
import { Desk } from "./rollcall.ts";

/** Each call names its key, as a request handler does. The other process owns all keys. */
export const byKey: Candidate = {
  async serve() {
    const system = await startNode();
    entities(system).host("desk", Desk);
    return system.cluster.self.address;
  },
  async connect(address) {
    const desks = entities(await joinNode([address])).proxy("desk", Desk);
    return (order) => desks.get(`desk-${order.id % KEYS}`).place(order);
  },
};

const names = () => Array.from({ length: KEYS }, (_, at) => `desk-${at}`);

/** The least that calls by key can cost: as many plain actors as there are keys, and a map of references to them. */
export const manyActors: Candidate = {
  async serve() {
    const system = await startNode();
    for (const name of names()) system.spawn({ actor: Desk, name });
    return `${system.cluster.self.address} ${system.cluster.self}`;
  },
  async connect(given) {
    const [address = "", node] = given.split(" ");
    const system = await joinNode([address]);
    const desks = new Map(names().map((name) => [name, system.resolve(Desk, `${node}/${name}`)]));
    return (order) => desks.get(`desk-${order.id % KEYS}`)?.place(order) as Promise<number>;
  },
};

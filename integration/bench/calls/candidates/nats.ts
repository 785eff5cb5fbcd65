/** Request and reply with the official NATS client, through a server, in JSON. */
import { connect } from "@nats-io/transport-node";
import { type Candidate, handle, type Order } from "../candidate.ts";

const SUBJECT = "orders.place";

export const candidate: Candidate = {
  async serve(servers) {
    const connection = await connect({ servers });
    connection.subscribe(SUBJECT, {
      callback: (_, message) => {
        void handle(message.json<Order>()).then((id) => message.respond(JSON.stringify(id)));
      },
    });
    await connection.flush();
    return servers;
  },
  async connect(servers) {
    const connection = await connect({ servers });
    return async (order) =>
      (await connection.request(SUBJECT, JSON.stringify(order), { timeout: 5_000 })).json<number>();
  },
};

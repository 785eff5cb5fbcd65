import { connect } from "@nats-io/transport-node";
import { natsRegistry } from "../../adapters/nats/registry.ts";
import { findNats } from "../../harness/servers/nats.ts";
import type { LoadSubject } from "./subject.ts";

/** The newest NATS, against a subscription of its official client. */
export const load: LoadSubject = async () => {
  const program = await findNats("new");
  return {
    registry: natsRegistry(program.description, program),
    options: (service, port) => ({ service, url: `127.0.0.1:${port}` }),
    heartbeatMs: 5_000, // a third of the default of `ttlMs`
    async watch(server, service, onChange) {
      const client = await connect({ servers: `127.0.0.1:${server.port}` });
      client.subscribe(`rollcall.${service}.alive`, {
        callback: (_, message) => onChange(message.json<{ id: string }>().id),
      });
      await client.flush();
      return () => client.close();
    },
  };
};

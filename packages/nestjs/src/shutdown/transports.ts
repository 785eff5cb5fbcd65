/** Members of the enum `Transport` of `@nestjs/microservices`, which may not be installed. */
const TCP = 0;
const REDIS = 1;
const NATS = 2;
const GRPC = 4;
const KAFKA = 6;

/** A `Server` of `@nestjs/microservices`, or a custom strategy. Each has only some of the private members. */
export interface Transport {
  readonly transportId?: number | symbol;
  options?: object;
  readonly server?: { close(): unknown };
  readonly openSockets?: Iterable<{ pause(): unknown }>;
  readonly subClient?: { unsubscribe(): unknown; punsubscribe(): unknown };
  readonly natsClient?: { readonly protocol?: { readonly subscriptions: { all(): { drain(): unknown }[] } } } | null;
  close(): unknown;
}

/** Whether its `close()` can stop receiving and still respond: gRPC and Kafka, and in Nest 12 each built-in transport. */
export function canDrain(transport: Transport): boolean {
  const { transportId } = transport;
  if (typeof transportId !== "number") return false;
  return transportId === GRPC || transportId === KAFKA || "waitForHandlersInFlight" in transport;
}

/** For transports that cannot drain by themselves. Does nothing for those that are not known. */
export async function stopReceiving(transport: Transport): Promise<void> {
  const { natsClient, openSockets = [], server, subClient, transportId } = transport;
  if (transportId === REDIS) await Promise.all([subClient?.unsubscribe(), subClient?.punsubscribe()]);
  if (transportId === NATS) await Promise.all(natsClient?.protocol?.subscriptions.all().map((it) => it.drain()) ?? []);
  if (transportId !== TCP) return;
  server?.close();
  for (const socket of openSockets) socket.pause();
}

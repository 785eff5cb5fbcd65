import { DiscoveryError, type RegistrationDefinition, type ServiceInstance } from "@rollcall/core";
import { answered, type Bus, type BusEvents } from "./bus/bus.js";
import { openWorkingBus } from "./setup/open-working-bus.js";
import { allStepsMs, type Setup, token } from "./setup/setup.js";
import { encodeAlive, encodeBye, type Lease, MAX_MESSAGE_BYTES } from "./wire/messages.js";

/** Heartbeats per TTL, so that two can be lost. */
const HEARTBEATS = 3;

/** The registration of one instance: a connection that sends heartbeats and answers queries. */
export function natsRegistration(self: ServiceInstance, setup: Setup): RegistrationDefinition {
  const { subjects, ttlMs } = setup;
  let lease: Lease = { lease: token(setup.random), ttlMs, instance: self };
  const encode = (instance: ServiceInstance) => {
    const message = encodeAlive({ ...lease, instance });
    const bytes = Buffer.byteLength(message);
    if (bytes > MAX_MESSAGE_BYTES) throw tooLong(setup.name, instance, bytes);
    return message;
  };
  let alive = encode(self);
  let bus: Bus | undefined;
  /** Whether a server has ever accepted the lease. */
  let isAccepted = false;
  let isWithdrawn = false;
  /** First permission error since the last request. */
  let denied: DiscoveryError | undefined;

  const disconnect = async () => {
    const closing = bus;
    bus = undefined;
    await closing?.close();
  };
  /** Publishes a message and waits until a server has accepted it and everything before. */
  const say = async (bus: Bus, subject: string, message: string) => {
    bus.publish(subject, message);
    await answered(bus, setup);
    if (denied) throw denied;
  };
  const begin = async (opened: Bus, check: () => void) => {
    setup.ownLeases.add(lease.lease);
    try {
      // The subscription comes first, so that a query right after the announcement gets an answer.
      opened.subscribe(subjects.who, ({ reply }) => {
        if (reply !== undefined && !isWithdrawn) opened.publish(reply, alive);
      });
      await say(opened, subjects.alive, alive);
      check();
    } catch (error) {
      // After a time-out the server may still deliver the announcement. A lease is ignored after its goodbye, so a known
      // lease gets none, and the next server gets a new lease.
      if (!isAccepted) {
        opened.publish(subjects.bye, encodeBye(lease.lease));
        setup.ownLeases.delete(lease.lease);
        lease = { ...lease, lease: token(setup.random) };
        alive = encode(self);
      }
      throw error;
    }
  };

  return {
    renewMs: ttlMs / HEARTBEATS,
    timeoutMs: allStepsMs(setup),
    async register(_, { signal, lost }) {
      await disconnect();
      denied = undefined;
      const events: BusEvents = {
        lost(error) {
          void disconnect();
          lost(error);
        },
        denied(error) {
          denied ??= error;
        },
      };
      bus = await openWorkingBus(setup, signal, events, begin);
      isAccepted = true;
    },
    async update(instance) {
      alive = encode(instance);
      if (bus) return say(bus, subjects.alive, alive);
      const message = `${setup.name}: there is no connection to a NATS server. The change is sent after the reconnect.`;
      throw new DiscoveryError("UNAVAILABLE", message, { adapter: setup.name });
    },
    async renew() {
      if (!bus) return false;
      try {
        await say(bus, subjects.alive, alive);
        return true;
      } catch (error) {
        await disconnect();
        throw error;
      }
    },
    async unregister(_, { signal }) {
      isWithdrawn = true;
      denied = undefined;
      const sayGoodbye = (opened: Bus) => say(opened, subjects.bye, encodeBye(lease.lease));
      if (bus) return sayGoodbye(bus);
      if (!isAccepted) return;
      // A server may be back before the next attempt to register was due.
      const opened = await openWorkingBus(setup, signal, { lost() {}, denied() {} }, sayGoodbye).catch((cause) => {
        throw notConnected(setup, cause);
      });
      await opened.close();
    },
    close() {
      setup.ownLeases.delete(lease.lease);
      return disconnect();
    },
  };
}

function tooLong(adapter: string, { host, port }: ServiceInstance, bytes: number): DiscoveryError {
  const message =
    `${adapter}: the announcement of ${host}:${port} has ${bytes} bytes; the limit is ${MAX_MESSAGE_BYTES}. ` +
    "Announce less metadata.";
  return new DiscoveryError("MISCONFIGURED", message, { adapter });
}

function notConnected({ name, ttlMs }: Setup, cause: unknown): DiscoveryError {
  const message =
    `${name}: the goodbye was not sent, because there is no connection to a NATS server. Other nodes list this ` +
    `instance for up to ${ttlMs} ms more.`;
  return new DiscoveryError("UNAVAILABLE", message, { adapter: name, cause });
}

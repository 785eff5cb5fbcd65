import { DiscoveryError, type RegistrationDefinition, type ServiceInstance } from "@rollcall/core";
import { answered, type Bus } from "./bus/bus.js";
import { allStepsMs, type Setup, token } from "./setup/setup.js";
import { encodeAlive, encodeBye, type Lease, MAX_MESSAGE_BYTES } from "./wire/messages.js";

/** Heartbeats per TTL, so that two can be lost. */
const HEARTBEATS = 3;

/** The registration of one instance: a connection that sends heartbeats and answers queries. */
export function natsRegistration(self: ServiceInstance, setup: Setup): RegistrationDefinition {
  const { subjects, ttlMs } = setup;
  const lease: Lease = { lease: token(setup.random), ttlMs, instance: self };
  const encode = (instance: ServiceInstance) => {
    const message = encodeAlive({ ...lease, instance });
    const bytes = Buffer.byteLength(message);
    if (bytes > MAX_MESSAGE_BYTES) throw tooLong(setup.name, instance, bytes);
    return message;
  };
  let alive = encode(self);
  const bye = encodeBye(lease.lease);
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

  return {
    renewMs: ttlMs / HEARTBEATS,
    timeoutMs: allStepsMs(setup),
    async register(_, { signal, lost }) {
      setup.ownLeases.add(lease.lease);
      await disconnect();
      denied = undefined;
      const opened = await setup.open(signal, {
        lost(error) {
          if (bus !== opened) return;
          void disconnect();
          lost(error);
        },
        denied(error) {
          denied ??= error;
        },
      });
      try {
        // The subscription comes first, so that a query right after the announcement gets an answer.
        opened.subscribe(subjects.who, ({ reply }) => {
          if (reply !== undefined && !isWithdrawn) opened.publish(reply, alive);
        });
        await say(opened, subjects.alive, alive);
        isAccepted = true;
        bus = opened;
      } catch (error) {
        // After a time-out the server may still deliver the announcement. A known lease must not end with a goodbye,
        // because it would be ignored from then on.
        if (!isAccepted) opened.publish(subjects.bye, bye);
        await opened.close();
        throw error;
      }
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
    async unregister() {
      isWithdrawn = true;
      if (!bus) throw notConnected(setup);
      denied = undefined;
      await say(bus, subjects.bye, bye);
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

function notConnected({ name, ttlMs }: Setup): DiscoveryError {
  const message =
    `${name}: the goodbye was not sent, because there is no connection to a NATS server. Other nodes list this ` +
    `instance for up to ${ttlMs} ms more.`;
  return new DiscoveryError("UNAVAILABLE", message, { adapter: name });
}

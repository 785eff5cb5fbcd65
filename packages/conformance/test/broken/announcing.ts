import type { Announcement, ServiceInstance } from "@rollcall/core";
import type { TestedDiscovery } from "../../src/index.js";
import { altered, type BrokenAdapter, replaced } from "../support/broken-adapter.js";
import { HandWrittenDiscovery, type HandWrittenOptions } from "../support/hand-written.js";
import { encode, keyOf } from "../support/registry.js";

type Announce = Required<TestedDiscovery>["announce"];

function announcingBy(change: (announce: Announce, correct: HandWrittenDiscovery) => Announce): BrokenAdapter["make"] {
  return (options) => {
    const correct = new HandWrittenDiscovery(options);
    return replaced(correct, { announce: change(correct.announce.bind(correct), correct) });
  };
}

/** Replaces how an announcement is withdrawn. */
function withdrawing(
  withdraw: (standing: Announcement, correct: HandWrittenDiscovery, self: ServiceInstance) => Promise<void>,
) {
  return announcingBy((announce, correct) => async (self, request) => {
    const standing = await announce(self, request);
    return { instance: standing.instance, [Symbol.asyncDispose]: () => withdraw(standing, correct, self) };
  });
}

class Unrenewed extends HandWrittenDiscovery {
  override async renew() {}
}

class Expiring extends HandWrittenDiscovery {
  override async renew(self: ServiceInstance, standing: () => boolean) {
    if (standing()) this.registry.deleteNow(keyOf(self));
  }
}

class RenewingBlindly extends HandWrittenDiscovery {
  override async renew(self: ServiceInstance) {
    await this.registry.put(keyOf(self), encode(self));
  }
}

class DisposedWithoutWithdrawing extends HandWrittenDiscovery {
  override async release() {
    this.ending.abort();
  }
}

export const announcing: readonly BrokenAdapter[] = [
  {
    that: "resolves announce before the registration",
    make: announcingBy((announce, correct) => async (self, request) => {
      request?.signal?.throwIfAborted();
      if (correct.isDisposing) throw correct.disposedError();
      await correct.lookup();
      const later = new Promise((resolve) => setTimeout(resolve, 20)).then(() => announce(self, request));
      later.catch(() => {});
      return { instance: self, [Symbol.asyncDispose]: async () => (await later)[Symbol.asyncDispose]() };
    }),
    rejectedBy: "other discoveries list an announced instance",
    says: /after announce had resolved: announce resolves once the mechanism lists the instance for others/,
    also: 9,
  },
  {
    that: "announces without metadata",
    make: announcingBy(
      (announce) =>
        ({ metadata: _, ...self }, request) =>
          announce(self, request),
    ),
    rejectedBy: "other discoveries list the announced id and metadata",
    says: /list metadata zone=undefined instead of "zone-1": store them, or declare without\.metadata/,
    also: 3,
  },
  {
    that: "returns another instance than it registered",
    make: announcingBy((announce) => async (self, request) => {
      const standing = await announce(self, request);
      return { instance: { ...self, port: self.port + 1 }, [Symbol.asyncDispose]: standing[Symbol.asyncDispose] };
    }),
    rejectedBy: "the announcement contains the instance as it is listed",
    says: /return the instance as the mechanism lists it/,
    also: 6,
  },
  {
    that: "stores IPv6 addresses with brackets",
    make: announcingBy(
      (announce) => (self, request) =>
        announce(self.host.includes(":") ? { ...self, host: `[${self.host}]` } : self, request),
    ),
    rejectedBy: "an announced IPv6 address is listed unchanged",
    says: /write brackets only where the mechanism needs them/,
  },
  {
    that: "does not list its own instance",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      const own = new Set<string>();
      const without = altered(
        correct,
        () => (listing) => Object.freeze(listing.filter((instance) => !own.has(keyOf(instance)))),
      );
      return replaced(without, {
        announce(self, request) {
          own.add(keyOf(self));
          return correct.announce(self, request);
        },
      });
    },
    rejectedBy: "a discovery lists the instance that it announces",
    says: /do not filter out the discovery's own instance, or declare without\.listsItself/,
  },
  {
    that: "does not renew its announcement",
    make: (options) => new Expiring(options),
    rejectedBy: "an announced instance stays listed",
    says: /renew the registration well before it expires/,
    also: 5,
  },
  {
    that: "does not notice that the registry has lost its instance",
    make: (options) => new Unrenewed(options),
    rejectedBy: "an announced instance is registered again after the registry lost it",
    says: /when a renewal finds that the registry has forgotten the instance, register it again/,
    also: 4,
  },
  {
    that: "keeps only the latest announcement",
    make: announcingBy((announce) => {
      let standing: Promise<Announcement> | undefined;
      return (self, request) => {
        const before = standing;
        const next = announce(self, request);
        standing = next;
        return next.then(async (announcement) => {
          await (await before?.catch(() => undefined))?.[Symbol.asyncDispose]();
          return announcement;
        });
      };
    }),
    rejectedBy: "one discovery can announce two instances",
    says: /announcements are independent: key them by instance, not by discovery/,
  },
  {
    that: "waits for the expiry instead of removing a withdrawn instance",
    make: withdrawing(async () => {}),
    rejectedBy: "a withdrawn instance is no longer listed",
    says: /withdrawing removes the instance from the registry/,
    also: 11,
  },
  {
    that: "cannot be withdrawn twice",
    make: announcingBy((announce) => async (self, request) => {
      const standing = await announce(self, request);
      let times = 0;
      return {
        instance: standing.instance,
        async [Symbol.asyncDispose]() {
          if (times++ > 0) throw new Error("404 not found");
          await standing[Symbol.asyncDispose]();
        },
      };
    }),
    rejectedBy: "an announcement can be withdrawn repeatedly, even concurrently",
    says: /withdrawing twice: Error \(404 not found\)/,
  },
  {
    that: "renews once more after a withdrawal",
    make: withdrawing(async (standing, correct, self) => {
      await standing[Symbol.asyncDispose]();
      setTimeout(() => void correct.registry.put(keyOf(self), encode(self)).catch(() => {}), 20);
    }),
    rejectedBy: "a withdrawn instance stays unlisted",
    says: /a late renewal must not register it again: stop renewals before removing the instance/,
    also: 3,
  },
  {
    that: "registers a withdrawn instance again when a renewal returns",
    make: (options) => {
      const correct = new RenewingBlindly(options);
      return replaced(correct, {
        async announce(self, request) {
          const standing = await correct.announce(self, request);
          let withdrawn: Promise<void> | undefined;
          const withdraw = async () => {
            await correct.registry.delete(keyOf(self));
            await standing[Symbol.asyncDispose]();
          };
          return {
            instance: standing.instance,
            [Symbol.asyncDispose]: () => {
              withdrawn ??= withdraw().then(() => correct.renew(self));
              return withdrawn;
            },
          };
        },
      });
    },
    rejectedBy: "a renewal in flight does not register a withdrawn instance again",
    says: /was withdrawn while the registry did not answer/,
    also: 7,
  },
  {
    that: "cannot announce the same instance again",
    make: announcingBy((announce) => {
      const known = new Map<string, Announcement>();
      return async (self, request) => {
        const before = known.get(keyOf(self));
        if (before) return before;
        const standing = await announce(self, request);
        known.set(keyOf(self), standing);
        return standing;
      };
    }),
    rejectedBy: "an instance can be announced again after it was withdrawn",
    says: /a withdrawn instance can be announced again/,
  },
  {
    that: "ignores the signal after it has announced",
    make: announcingBy((announce) => async (self, request = {}) => {
      request.signal?.throwIfAborted();
      const own = new AbortController();
      const abort = () => own.abort(request.signal?.reason);
      request.signal?.addEventListener("abort", abort);
      const standing = await announce(self, { ...request, signal: own.signal });
      request.signal?.removeEventListener("abort", abort);
      return standing;
    }),
    rejectedBy: "abort withdraws an announced instance",
    says: /listen to the signal until the announcement is withdrawn/,
  },
  {
    that: "announces although the signal is already aborted",
    make: announcingBy(
      (announce) =>
        ({ ...self }, { signal, ...request } = {}) =>
          announce(self, signal?.aborted ? request : { ...request, ...(signal ? { signal } : {}) }),
    ),
    rejectedBy: "announce registers nothing if its signal is already aborted",
    says: /announce with an aborted signal must reject with the signal's reason/,
  },
  {
    that: "leaves the instance registered if the signal aborts during announce",
    make: announcingBy((announce, correct) => async (self, request = {}) => {
      request.signal?.throwIfAborted();
      const { signal, ...rest } = request;
      const standing = await announce(self, rest);
      signal?.throwIfAborted();
      signal?.addEventListener("abort", () => void standing[Symbol.asyncDispose]());
      if (correct.isDisposing) throw correct.disposedError();
      return standing;
    }),
    rejectedBy: "announce leaves nothing registered if its signal aborts in flight",
    says: /if the signal aborts during the registration, remove the instance afterwards/,
  },
  {
    that: "does not withdraw when it is disposed",
    make: (options) => new DisposedWithoutWithdrawing(options),
    rejectedBy: "dispose withdraws all announced instances",
    says: /dispose of the discovery withdraws its announcements/,
    also: 3,
  },
  {
    that: "does not withdraw announcements in flight when it is disposed",
    make: (options: HandWrittenOptions) => {
      const correct = new HandWrittenDiscovery(options);
      return replaced(correct, {
        async announce(self, request) {
          if (correct.isDisposing) throw correct.disposedError();
          request?.signal?.throwIfAborted();
          await options.registry.put(keyOf(self), encode(self));
          if (correct.isDisposing) throw correct.disposedError();
          return correct.announce(self, request);
        },
      });
    },
    rejectedBy: "dispose leaves nothing registered while announce is in flight",
    says: /dispose also withdraws announcements in flight/,
    also: 5,
  },
];

import type { DiscoveryError, Listing, ServiceInstance } from "@rollcall/core";
import { DiscoveryError as Trouble } from "@rollcall/core";
import { altered, type BrokenAdapter } from "../support/broken-adapter.js";
import { HandWrittenDiscovery } from "../support/hand-written.js";

type Report = (problem: DiscoveryError) => void;

/** Replaces each instance that is read. */
function reading(change: (instance: ServiceInstance) => object): BrokenAdapter["make"] {
  return (options) =>
    new (class extends HandWrittenDiscovery {
      override parseOne(text: string, report?: Report) {
        const instance = super.parseOne(text, report);
        return instance && (Object.freeze(change(instance)) as ServiceInstance);
      }
    })(options);
}

/** Replaces each listing that is read. */
function listing(change: (texts: readonly string[], read: (texts: readonly string[]) => Listing) => Listing) {
  return ((options) =>
    new (class extends HandWrittenDiscovery {
      override parse(texts: readonly string[], report?: Report) {
        return change(texts, (some) => super.parse(some, report));
      }
    })(options)) satisfies BrokenAdapter["make"];
}

class Demanding extends HandWrittenDiscovery {
  override parse(texts: readonly string[], report?: Report) {
    if (this.options.path.segments.includes("unknown")) {
      throw new Trouble("MISCONFIGURED", "no such service", { adapter: this.name });
    }
    return super.parse(texts, report);
  }
}

export const listings: readonly BrokenAdapter[] = [
  {
    that: "yields nothing before the first change",
    make: (options) =>
      altered(new HandWrittenDiscovery(options), () => {
        let first = true;
        return (found) => {
          if (first && found.length === 3) {
            first = false;
            return undefined;
          }
          return found;
        };
      }),
    rejectedBy: "the first listing contains all registered instances",
    says: /no listing came within .*: yield the complete current listing before waiting/,
    also: 6,
  },
  {
    that: "does not yield an empty first listing",
    make: (options) =>
      altered(new HandWrittenDiscovery(options), () => {
        let begun = false;
        return (found) => {
          begun ||= found.length > 0;
          return begun ? found : undefined;
        };
      }),
    rejectedBy: "the first listing is empty if no instance is registered",
    says: /yield an empty listing if no instance is registered/,
    also: 5,
  },
  {
    that: "fails for an unknown service",
    make: (options) => new Demanding(options),
    rejectedBy: "an unknown service has an empty listing",
    says: /an unknown service is an empty listing/,
  },
  {
    that: "reads only the first page",
    make: listing((texts, read) => read(texts.slice(0, 50))),
    rejectedBy: "a listing of more than 100 instances is complete",
    says: /51 of 101 were missing .*: read every page/,
  },
  {
    that: "does not freeze its listings",
    make: listing((texts, read) => [...read(texts)]),
    rejectedBy: "listings and their instances are frozen",
    says: /the array from subscribe is not frozen/,
  },
  {
    that: "does not freeze metadata",
    make: reading(({ metadata, ...rest }) => ({ ...rest, metadata: { ...metadata } })),
    rejectedBy: "listings and their instances are frozen",
    says: /the metadata from subscribe are not frozen/,
  },
  {
    that: "returns the port as a string",
    make: reading((instance) => ({ ...instance, port: String(instance.port) })),
    rejectedBy: "every listed instance has a valid host and port",
    says: /port is "7001": give a whole number/,
    also: 18,
  },
  {
    that: "lists duplicates",
    make: (options) =>
      new (class extends HandWrittenDiscovery {
        override parse(texts: readonly string[], report?: Report) {
          const found = texts.flatMap((text) => this.parseOne(text, report) ?? []);
          return found.length === 0 ? super.parse(texts) : Object.freeze(found);
        }
      })(options),
    rejectedBy: "an endpoint that is registered twice is listed once",
    says: /subscribe lists \{10\.77\.0\.1:7001\} twice: reduce to one instance per host and port/,
  },
  {
    that: "distinguishes instances only by host",
    make: listing((texts, read) => {
      const byHost = new Map(read(texts).map((instance) => [instance.host, instance]));
      return Object.freeze([...byHost.values()]);
    }),
    rejectedBy: "two ports of one host are listed as two instances",
    says: /tell instances apart by host and port.*without\.ports/,
    also: 3,
  },
  {
    that: "loses ids",
    make: reading(({ id: _, ...rest }) => rest),
    rejectedBy: "listings contain the registered ids",
    says: /id "node-1" was listed as undefined/,
    also: 4,
  },
  {
    that: "loses metadata",
    make: reading(({ metadata: _, ...rest }) => rest),
    rejectedBy: "listings contain the registered metadata",
    says: /metadata zone="zone-1" was listed as undefined/,
    also: 6,
  },
  {
    that: "puts brackets around IPv6 addresses",
    make: reading((instance) => ({
      ...instance,
      host: instance.host.includes(":") ? `[${instance.host}]` : instance.host,
    })),
    rejectedBy: "an IPv6 address is listed without brackets",
    says: /was listed as "\[fd00:77::1\]": leave brackets to formatEndpoint.*without\.ipv6/,
    also: 4,
  },
  {
    that: "fails because of one malformed record",
    make: (options) =>
      new (class extends HandWrittenDiscovery {
        override parseOne(text: string) {
          return super.parseOne(text, (problem) => {
            throw problem;
          });
        }
      })(options),
    rejectedBy: "a malformed record is skipped and the others are listed",
    says: /skip the malformed record and keep the others/,
    also: 5,
  },
  {
    that: "returns an empty listing if all records are malformed",
    make: (options) =>
      new (class extends HandWrittenDiscovery {
        override parse(texts: readonly string[], report?: Report) {
          const readable = texts.filter((text) => this.parseOne(text, report) !== undefined);
          return super.parse(readable);
        }
      })(options),
    rejectedBy: "lookups and subscriptions fail if all records are malformed",
    says: /if all records are malformed, throw a DiscoveryError/,
  },
  {
    that: "skips malformed records without a report",
    make: (options) =>
      new (class extends HandWrittenDiscovery {
        override parse(texts: readonly string[]) {
          return super.parse(texts);
        }
      })(options),
    rejectedBy: "a subscription reports a malformed record",
    says: /subscribe reported nothing: pass a DiscoveryError of code MALFORMED_RECORD/,
    also: 3,
  },
];

import { defineDiscovery, type ServiceInstance } from "@rollcall/core";
import type { BrokenAdapter } from "../support/broken-adapter.js";
import type { HandWrittenOptions } from "../support/hand-written.js";
import { keyOf } from "../support/registry.js";

type Bug =
  | "deletes"
  | "overwrites"
  | "updates"
  | "gives up"
  | "holds the first"
  | "closes for good"
  | "does not wait"
  | "ignores errors";

let writers = 0;

/** An adapter that marks its records with a writer, with at most one bug. */
function withWriter(bug?: Bug) {
  return ({ registry, renewMs }: HandWrittenOptions) => {
    let isClosed = false;
    const read = async (): Promise<(ServiceInstance & { writer?: number })[]> => {
      if (isClosed) throw new Error("the client is closed");
      return (await registry.read()).map((text) => JSON.parse(text));
    };
    return defineDiscovery({
      name: "writers",
      lookup: read,
      onIdle() {
        isClosed = bug === "closes for good";
      },
      registration(first) {
        const [key, writer] = [keyOf(first), ++writers];
        let isReplaced = false;
        const mayWrite = async () => {
          if (bug === "gives up" && isReplaced) return false;
          isReplaced = (await read()).some((record) => keyOf(record) === key && record.writer !== writer);
          return !isReplaced;
        };
        const write = (self: ServiceInstance) =>
          registry.put(key, JSON.stringify({ ...(bug === "holds the first" ? first : self), writer }));
        return {
          renewMs,
          register: write,
          async renew(self) {
            if (bug === "overwrites" || (await mayWrite())) await write(self);
            return true;
          },
          async update(self) {
            const updating = (async () => (bug === "updates" || (await mayWrite())) && write(self))();
            const ignoring = updating.catch(() => {});
            if (bug !== "does not wait") await (bug === "ignores errors" ? ignoring : updating);
          },
          unregister: async () => (bug === "deletes" || (await mayWrite())) && registry.delete(key),
        };
      },
    });
  };
}

const row = (that: string, bug: Bug | undefined, rejectedBy: string, says: RegExp): BrokenAdapter => ({
  that,
  make: withWriter(bug),
  rejectedBy,
  says,
});

const LEAVES = "renewals and the withdrawal leave the record of a replacement alone";

/** For the cases that a harness has to claim. */
export const claims: readonly BrokenAdapter[] = [
  row(
    "deletes the record of another node",
    "deletes",
    "a withdrawal leaves a replacement with another id listed",
    /has removed/,
  ),
  row(
    "deletes the record of another server",
    "deletes",
    "a withdrawal leaves a replacement without an id listed",
    /has removed(?!.*without\.takeover)/,
  ),
  row("renews over a replacement", "overwrites", LEAVES, /store a random writer.*without\.takeover/),
  row(
    "updates a replacement",
    "updates",
    "setReady leaves the record of a replacement alone",
    /has overwritten.*without\.takeover/,
  ),
  row(
    "stops renewing when it is replaced",
    "gives up",
    "a replaced instance is listed again after its replacement has withdrawn",
    /go on renewing.*without\.takeover/,
  ),
  row(
    "updates with the first instance",
    "holds the first",
    "setReady changes the metadata ready, and renewals keep it",
    /update has to write/,
  ),
  row(
    "registers the first instance again",
    "holds the first",
    "an instance that is registered again is still not ready",
    /the latest instance/,
  ),
  row(
    "loses a failed change",
    "holds the first",
    "setReady during an outage takes effect after it",
    /repeat a failed change/,
  ),
  row(
    "does not wait for the response to an update",
    "does not wait",
    "setReady does not resolve while the backend does not respond",
    /wait until the registry confirms the write/,
  ),
  row(
    "ignores the error of an update",
    "ignores errors",
    "setReady does not resolve while the backend is unavailable",
    /throw the error of the write/,
  ),
  row(
    "cannot connect again",
    "closes for good",
    "a discovery serves another node after the first one has ended",
    /open it again/,
  ),
  row(
    "does not check its options",
    undefined,
    "the factory refuses an unknown option with INVALID_OPTION",
    /readOptions/,
  ),
];

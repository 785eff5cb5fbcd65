import type { ServiceInstance } from "../contract/service-discovery.js";
import { failedToConnect } from "./connect-failure.js";
import type { Upstream } from "./upstream.js";
import type { Upstreams } from "./upstreams.js";

/** The instance that gets a call. */
export interface Target extends ServiceInstance {
  /** `host:port`, with an IPv6 address in brackets, as a URL needs it. */
  readonly address: string;
}

export interface CallOptions {
  /**
   * How often the call is tried. More than 1 is only safe if the call is idempotent. An instance gets another attempt only
   * after all others have had one. Instances to which no connection could be made do not count. Default: 1.
   */
  readonly attempts?: number | undefined;
  /** Ends the wait for a listing, and further attempts. Pass it to the client, too. */
  readonly signal?: AbortSignal | undefined;
}

/** @param upstreams must have an instance */
export async function repeatedCall<Result>(
  upstreams: Upstreams,
  work: (target: Target) => Result | PromiseLike<Result>,
  { attempts = 1, signal }: CallOptions,
): Promise<Result> {
  const tried = new Set<Upstream>();
  const unreachable = new Set<Upstream>();
  const isUntried = (each: Upstream) => !tried.has(each) && !unreachable.has(each);
  let upstream = upstreams.pick() as Upstream;
  for (let left = attempts; ;) {
    const end = upstreams.begin(upstream);
    try {
      const result = await work(targetOf(upstream));
      end("ok");
      return result;
    } catch (error) {
      // A caller that has lost interest says nothing about the instance. `AbortSignal.timeout` does.
      end(signal?.aborted && Object(signal.reason).name !== "TimeoutError" ? undefined : "failed");
      const wasNotSent = !signal?.aborted && (await failedToConnect(error, upstream.instance));
      if (signal?.aborted || (!wasNotSent && --left === 0)) throw error;
      tried.add(upstream);
      if (wasNotSent) unreachable.add(upstream);
      let other = upstreams.pick(isUntried);
      // Without a limit, one round has to end the call.
      if (other === undefined && left < Infinity) {
        tried.clear();
        other = upstreams.pick(isUntried);
      }
      if (other === undefined) throw error;
      upstream = other;
    }
  }
}

export function targetOf({ address, instance }: Upstream): Target {
  return { ...instance, address };
}

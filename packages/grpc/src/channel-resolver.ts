import { listNames, systemClock, type Timer } from "@rollcall/core";
import { ChannelListener, type GrpcListener } from "./channel-listener.js";
import type { GrpcModule } from "./grpc-module.js";
import type { Resolution, ServiceWatch } from "./service-watch.js";

export const SCHEME = "rollcall";

/** The default of `grpc.client_idle_timeout_ms`. */
const IDLE_TIMEOUT_MS = 30 * 60_000;

/** A parsed target. The path of `rollcall:///orders` is `orders`. */
interface Target {
  readonly path: string;
}

interface ChannelOptions {
  readonly "grpc.service_config"?: string;
  readonly "grpc.client_idle_timeout_ms"?: number;
}

export interface ResolverClass {
  new (target: Target, listener: GrpcListener, options: ChannelOptions): { updateResolution(): void; destroy(): void };
  getDefaultAuthority(target: Target): string;
}

/** The class of which one copy of grpc-js creates an instance for each channel. Like grpc-js, it runs in real time. */
export function resolverClass(grpc: GrpcModule, services: ReadonlyMap<string, ServiceWatch>): ResolverClass {
  return class ChannelResolver {
    readonly #service: string;
    readonly #listener: ChannelListener;
    readonly #idleTimeoutMs: number;
    /** When the channel was created or last became idle. */
    #idleAt = systemClock.now();
    #isClosed = false;
    #watch: ServiceWatch | undefined;
    #unfollow: (() => void) | undefined;
    #delivery: Timer | undefined;
    #delivered: Resolution | undefined;

    /** The `:authority` of calls, and the name that the server's certificate must have. */
    static getDefaultAuthority(target: Target): string {
      return target.path;
    }

    constructor(target: Target, listener: GrpcListener, options: ChannelOptions) {
      this.#service = target.path;
      this.#listener = new ChannelListener(grpc, listener, options["grpc.service_config"]);
      this.#idleTimeoutMs = options["grpc.client_idle_timeout_ms"] ?? IDLE_TIMEOUT_MS;
    }

    /** Called for the first call, after an idle period, and whenever a connection or a resolution has failed. */
    updateResolution(): void {
      if (!this.#watch && !this.#isClosed) {
        this.#watch = services.get(this.#service);
        this.#unfollow = this.#watch?.follow(() => this.#deliverSoon());
      }
      this.#deliverSoon();
    }

    /**
     * Called when the channel closes, and when it becomes idle. grpc-js does not say which, and a pending
     * `waitForReady` asks for a resolution even after `close()`. That subscription would keep the process alive, so a
     * channel that cannot be idle yet counts as closed.
     */
    destroy(): void {
      const now = systemClock.now();
      this.#isClosed ||= now - this.#idleAt < this.#idleTimeoutMs * 0.9;
      this.#idleAt = now;
      this.#delivery?.cancel();
      this.#unfollow?.();
      this.#watch = this.#unfollow = this.#delivery = this.#delivered = undefined;
    }

    /** grpc-js forbids results during `updateResolution`. */
    #deliverSoon(): void {
      this.#delivery ??= systemClock.schedule(0, () => {
        this.#delivery = undefined;
        const resolution = this.#watch ? this.#watch.resolution : { failure: this.#whyUnwatched() };
        if (resolution) this.#deliver(resolution);
      });
    }

    /**
     * Endpoints are delivered once: a repetition resets the backoff of grpc-js, which would ask again without a pause
     * while a server is down. A failure is repeated, because grpc-js forgets it and would let calls wait.
     */
    #deliver(resolution: Resolution): void {
      const previous = this.#delivered;
      this.#delivered = resolution;
      if ("endpoints" in resolution) {
        if (resolution !== previous) this.#listener.use(resolution.endpoints);
        return;
      }
      const details = `${SCHEME}:///${this.#service}: ${resolution.failure}`;
      if (previous && "endpoints" in previous) this.#listener.clear(details);
      this.#listener.fail(details);
    }

    #whyUnwatched(): string {
      if (this.#isClosed) return "the channel is closed.";
      if (this.#service.startsWith("/")) return `the target needs three slashes, as in ${SCHEME}:///orders.`;
      if (services.size === 0) return "unknown service. No service is registered; call registerResolver().";
      return `unknown service. registerResolver() was called for ${listNames(this.#service, [...services.keys()])}`;
    }
  };
}

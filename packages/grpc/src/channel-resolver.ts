import { systemClock, type Timer } from "@rollcall/core";
import { listNames } from "@rollcall/core/internal";
import type { Resolution, ServiceWatch } from "@rollcall/core/traffic/internal";
import type { CallRules } from "./balancing-policy.js";
import { ChannelListener, type GrpcListener } from "./channel-listener.js";
import type { GrpcModule } from "./grpc-module.js";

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

export interface Service {
  readonly watch: ServiceWatch;
  readonly rules: CallRules;
}

export interface ResolverClass {
  new (target: Target, listener: GrpcListener, options: ChannelOptions): { updateResolution(): void; destroy(): void };
  getDefaultAuthority(target: Target): string;
}

/** The class of which one copy of grpc-js creates an instance for each channel. Like grpc-js, it runs in real time. */
export function resolverClass(grpc: GrpcModule, services: ReadonlyMap<string, Service>): ResolverClass {
  return class ChannelResolver {
    readonly #service: string;
    readonly #listener: ChannelListener;
    readonly #idleTimeoutMs: number;
    /** When the channel was created or last became idle. */
    #idleAt = systemClock.now();
    #isClosed = false;
    #followed: Service | undefined;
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
      if (!this.#followed && !this.#isClosed) {
        this.#followed = services.get(this.#service);
        this.#unfollow = this.#followed?.watch.follow(() => this.#deliverSoon());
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
      this.#followed = this.#unfollow = this.#delivery = this.#delivered = undefined;
    }

    /** grpc-js forbids results during `updateResolution`. */
    #deliverSoon(): void {
      this.#delivery ??= systemClock.schedule(0, () => {
        this.#delivery = undefined;
        if (this.#followed) this.#deliver(this.#followed);
        else this.#listener.fail(this.#details(this.#whyUnwatched()));
      });
    }

    /**
     * Endpoints are delivered once: a repetition resets the backoff of grpc-js, which would ask again without a pause
     * while a server is down. A failure is repeated, because grpc-js forgets it and would let calls wait.
     */
    #deliver({ rules, watch: { resolution } }: Service): void {
      if (resolution === undefined) return;
      const previous = this.#delivered;
      this.#delivered = resolution;
      if ("ready" in resolution) {
        if (resolution !== previous) this.#listener.use(resolution.ready, rules, previous === undefined);
        return;
      }
      const { error, isListed } = resolution;
      const details = this.#details(isListed ? error.message : `${error.code}: ${error.message}`);
      if (previous && "ready" in previous) this.#listener.clear(details);
      this.#listener.fail(details);
    }

    #details(why: string): string {
      return `${SCHEME}:///${this.#service}: ${why}`;
    }

    #whyUnwatched(): string {
      if (this.#isClosed) return "the channel is closed.";
      if (this.#service.startsWith("/")) return `the target needs three slashes, as in ${SCHEME}:///orders.`;
      if (services.size === 0) return "unknown service. No service is registered; call registerResolver().";
      return `unknown service. registerResolver() was called for ${listNames(this.#service, [...services.keys()])}`;
    }
  };
}

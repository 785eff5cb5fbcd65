import type { Clock, DiscoveryRequest, Listing, ServiceInstance } from "@rollcall/core";
import type { Cleanup } from "../cleanup.ts";
import { FaultyProxy } from "../faulty-proxy.ts";
import { slowClock } from "../slow-clock.ts";
import { ClientProcess } from "./client-process.ts";
import type { Numbers } from "./numbers.ts";
import { idOf } from "./numbers.ts";
import { RecordingSubscriber } from "./recording-subscriber.ts";
import type { Access, Registry, RegistryServer, ServerOptions } from "./registry.ts";

/** A server with a proxy in front of it, and one service. Everything is removed after the test. */
export class RegistryFixture {
  readonly registry: Registry;
  readonly server: RegistryServer;
  readonly proxy: FaultyProxy;
  readonly service = "orders";
  readonly #onEnd: Cleanup;

  private constructor(registry: Registry, server: RegistryServer, proxy: FaultyProxy, onEnd: Cleanup) {
    this.registry = registry;
    this.server = server;
    this.proxy = proxy;
    this.#onEnd = onEnd;
  }

  static async begin(registry: Registry, onEnd: Cleanup, options: ServerOptions = {}): Promise<RegistryFixture> {
    const server = await registry.start(options);
    onEnd(() => server[Symbol.asyncDispose]());
    const proxy = await FaultyProxy.start(server.port, onEnd, { counter: registry.counter });
    return new RegistryFixture(registry, server, proxy, onEnd);
  }

  instance(number: number): ServiceInstance {
    const [high, low] = [Math.floor(number / 250), (number % 250) + 1];
    return { host: `10.77.${high}.${low}`, port: 7000 + number, id: idOf(number) };
  }

  /** Registers instances with the other client, without the proxy. */
  put(numbers: Numbers): Promise<void> {
    return this.server.put(
      this.service,
      numbers.map((number) => this.instance(number)),
    );
  }

  remove(numbers: Numbers): Promise<void> {
    return this.server.remove(
      this.service,
      numbers.map((number) => this.instance(number)),
    );
  }

  /** The adapter, connected through the proxy. @param more options that are not plain data */
  discovery(access: Partial<Access> = {}, more: { readonly clock?: Clock } = {}) {
    const discovery = this.registry.create({ ...this.options(access), ...more });
    this.#onEnd(() => discovery[Symbol.asyncDispose]());
    return discovery;
  }

  /** A lookup through the proxy with a long time-out. @returns the listing or rejects with the error */
  lookup(access: Partial<Access> = {}, request: DiscoveryRequest = {}): Promise<Listing> {
    return this.discovery(access, { clock: slowClock }).lookup(request);
  }

  /**
   * Registers an instance through the adapter. If the adapter cannot announce, the other client registers it instead.
   */
  async announce(
    number: number,
    access: Partial<Access> = {},
    request: DiscoveryRequest = {},
  ): Promise<AsyncDisposable> {
    const discovery = this.discovery(access);
    if (discovery.announce) return discovery.announce(this.instance(number), request);
    await this.put([number]);
    let removed: Promise<void> | undefined;
    return {
      [Symbol.asyncDispose]: () => {
        removed ??= this.remove([number]);
        return removed;
      },
    };
  }

  options(access: Partial<Access> = {}): object {
    return this.server.options(this.service, { port: this.proxy.port, ...access });
  }

  /** A supervised subscription through the proxy, as a cluster uses it. */
  follow(access: Partial<Access> = {}): RecordingSubscriber {
    const subscriber = new RecordingSubscriber(this.discovery(access), this.registry);
    this.#onEnd(() => subscriber[Symbol.asyncDispose]());
    return subscriber;
  }

  /** A separate process with such a subscription, and an instance that is registered as by {@link announce}. */
  async visit(number?: number, access: Partial<Access> = {}): Promise<ClientProcess> {
    const { module, factory, without } = this.registry;
    const announces = number !== undefined && without?.announce === undefined;
    const announce = announces ? { announce: this.instance(number) } : {};
    const setup = { module, factory, options: this.options(access), ...announce };
    const client = new ClientProcess(setup, { onEnd: this.#onEnd });
    if (announces) await client.firstEvent("announced");
    else if (number !== undefined) {
      await this.put([number]);
      await client.lists([idOf(number)]);
    }
    return client;
  }

  /** Counts connections and requests during `act`. */
  async during(act: () => Promise<unknown>): Promise<{ seconds: number; accepted: number; requests: number }> {
    const { accepted, requests } = this.proxy;
    const startedAt = performance.now();
    await act();
    const seconds = (performance.now() - startedAt) / 1000;
    return { seconds, accepted: this.proxy.accepted - accepted, requests: this.proxy.requests - requests };
  }
}

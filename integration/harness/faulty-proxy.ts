import { FaultProxy } from "@rollcall/conformance";
import type { Cleanup } from "./cleanup.ts";
import { freePort } from "./ports.ts";
import type { RequestCounter } from "./request-counters.ts";

export interface FaultyProxyOptions {
  /** Creates a counter of the requests to the server for each connection; see `request-counters.ts`. */
  readonly counter?: () => RequestCounter;
}

/** A door of the conformance kit that is closed after the test, and counts requests and bytes. */
export class FaultyProxy extends FaultProxy {
  /** How many requests have reached the server; 0 without a counter. */
  requests = 0;
  /** Bytes sent to the server, and received from it. */
  bytesThere = 0;
  bytesBack = 0;
  readonly #counter: FaultyProxyOptions["counter"];

  private constructor(port: number, doorPort: number, { counter }: FaultyProxyOptions) {
    super({ port, doorPort });
    this.#counter = counter;
  }

  /** Listens on a free port of 127.0.0.1, which stays reserved while the proxy refuses connections. */
  static async start(targetPort: number, onEnd: Cleanup, options: FaultyProxyOptions = {}): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(targetPort, await freePort(), options);
    await proxy.open();
    onEnd(() => proxy.refuse());
    return proxy;
  }

  /** Resets every connection, on both sides or only on the server's. New connections are accepted. */
  reset(sides: "both" | "target" = "both"): void {
    if (sides === "both") {
      this.cut();
      return;
    }
    // Lose what the client sends from now on, as if the server's machine had lost its power.
    this.drop();
    for (const { server } of this.links) {
      for (const event of ["end", "close"]) server.removeAllListeners(event);
      server.resetAndDestroy();
    }
  }

  override pass(): void {
    super.pass();
  }

  // The names that most tests use.
  swallow = () => this.drop();
  hold = () => this.stall();
  listenAgain = () => this.open();

  protected override observe() {
    const count = this.#counter?.();
    return (chunk: Buffer, to: "client" | "server") => {
      if (to === "client") {
        this.bytesBack += chunk.length;
        return;
      }
      this.bytesThere += chunk.length;
      this.requests += count?.(chunk) ?? 0;
    };
  }
}

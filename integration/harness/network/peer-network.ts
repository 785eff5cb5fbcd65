import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import type { Cleanup } from "../cleanup.ts";
import { freePort } from "../ports.ts";

/** A server names itself within this many bytes of a connection that it opens. */
const GREETING_BYTES = 2_048;

/** Proxies between the servers of a registry, which can lose the data of some connections without a notice. */
export class PeerNetwork {
  /** Chooses those connections by the port of their proxy, and by the first bytes from the side that has opened them. */
  drops: (port: number, greeting: string) => boolean = () => false;
  readonly #onEnd: Cleanup;

  constructor(onEnd: Cleanup) {
    this.#onEnd = onEnd;
  }

  /** Resolves with the port of a new proxy. */
  async front(target: number): Promise<number> {
    const port = await freePort();
    const listener = createServer({ noDelay: true }, (caller) => {
      const called = connect({ port: target, host: "127.0.0.1", noDelay: true });
      let greeting = "";
      caller.on("data", (chunk) => {
        if (greeting.length < GREETING_BYTES) greeting += chunk;
      });
      const forward = (from: Socket, to: Socket) => {
        from.on("data", (chunk) => this.drops(port, greeting) || to.write(chunk));
        from.on("error", () => {}).on("close", () => to.destroySoon());
      };
      forward(caller, called);
      forward(called, caller);
    });
    await once(listener.listen(port, "127.0.0.1"), "listening");
    this.#onEnd(() => void listener.close());
    return port;
  }
}

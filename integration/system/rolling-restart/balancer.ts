import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { onTestFinished } from "vitest";

/** How often a server is asked whether it is ready. */
const PROBE_MS = 100;

/** A server with a port for requests and one for its management. */
export interface Backend {
  readonly http: number;
  readonly management: number;
}

/**
 * Passes each new connection to one of the servers that were ready when they were last asked, as a Kubernetes service
 * does. It knows nothing of HTTP, retries nothing, and leaves open connections alone.
 */
export class Balancer {
  readonly port: number;
  readonly #ready = new Set<Backend>();
  #next = 0;

  private constructor(server: Server, backends: readonly Backend[]) {
    this.port = (server.address() as AddressInfo).port;
    server.on("connection", (client) => this.#pass(client));
    const probing = backends.map((backend) => {
      let isBusy = false;
      return setInterval(async () => {
        if (isBusy) return;
        isBusy = true;
        if (await isReady(backend)) this.#ready.add(backend);
        else this.#ready.delete(backend);
        isBusy = false;
      }, PROBE_MS);
    });
    onTestFinished(() => {
      for (const timer of probing) clearInterval(timer);
      server.close();
    });
  }

  static async start(backends: readonly Backend[]): Promise<Balancer> {
    const server = createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1");
    await once(server, "listening");
    return new Balancer(server, backends);
  }

  isReady(backend: Backend): boolean {
    return this.#ready.has(backend);
  }

  #pass(client: Socket): void {
    const ready = [...this.#ready];
    const backend = ready[this.#next++ % Math.max(1, ready.length)];
    if (backend === undefined) return void client.destroy();
    const server = connect({ port: backend.http, host: "127.0.0.1", allowHalfOpen: true });
    client.on("error", () => server.destroy()).pipe(server);
    server.on("error", () => client.resetAndDestroy()).pipe(client);
  }
}

async function isReady({ management }: Backend): Promise<boolean> {
  try {
    const response = await fetch(`http://127.0.0.1:${management}/ready`, { signal: AbortSignal.timeout(1_000) });
    await response.body?.cancel();
    return response.ok;
  } catch {
    return false;
  }
}

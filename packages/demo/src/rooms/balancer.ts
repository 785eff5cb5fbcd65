import { once } from "node:events";
import { createServer, type IncomingMessage, request as requestTo, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

/** A small load balancer: one address for browsers, whichever processes run. */
export class Balancer implements AsyncDisposable {
  /** The ports of the processes that take requests, each with the number of its open ones. */
  readonly #open = new Map<number, number>();
  readonly #server: Server;

  private constructor() {
    this.#server = createServer((request, response) => this.#forward(request, response));
  }

  static async start(): Promise<Balancer> {
    const balancer = new Balancer();
    await once(balancer.#server.listen(0, "127.0.0.1"), "listening");
    return balancer;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  add(port: number): void {
    this.#open.set(port, 0);
  }

  remove(port: number): void {
    this.#open.delete(port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  /** Events of a page stay open, so two pages get two processes. */
  #forward(request: IncomingMessage, response: ServerResponse): void {
    const [port] = [...this.#open].reduce<readonly [number, number]>(
      (least, each) => (each[1] < least[1] ? each : least),
      [0, Number.POSITIVE_INFINITY],
    );
    // Browsers try again after a lost connection.
    const fail = () => response.destroy();
    if (port === 0) {
      fail();
      return;
    }
    this.#count(port, 1);
    const { headers, method, url } = request;
    const forwarded = requestTo({ host: "127.0.0.1", port, method, path: url, headers, agent: false }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      answer.pipe(response);
      answer.on("error", fail);
    });
    forwarded.on("error", fail);
    request.pipe(forwarded);
    response.on("close", () => {
      this.#count(port, -1);
      forwarded.destroy();
    });
  }

  #count(port: number, by: number): void {
    const open = this.#open.get(port);
    if (open !== undefined) this.#open.set(port, open + by);
  }
}

import { once } from "node:events";
import { createServer, type IncomingMessage, request as requestTo, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

/** A small load balancer: one address for browsers, whichever processes run. */
export class Balancer implements AsyncDisposable {
  /** The ports of the processes that take requests, by name. The first one gets the next new page. */
  readonly #ports = new Map<string, number>();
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

  add(name: string, port: number): void {
    this.#ports.set(name, port);
  }

  remove(name: string): void {
    this.#ports.delete(name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  #forward(request: IncomingMessage, response: ServerResponse): void {
    const port = this.#choose(request.headers["x-process"]?.toString());
    // Browsers try again after a lost connection.
    const fail = () => response.destroy();
    if (port === undefined) {
      fail();
      return;
    }
    const { headers, method, url } = request;
    const forwarded = requestTo({ host: "127.0.0.1", port, method, path: url, headers, agent: false }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      answer.pipe(response);
      answer.on("error", fail);
    });
    forwarded.on("error", fail);
    request.pipe(forwarded);
    response.on("close", () => forwarded.destroy());
  }

  /**
   * A page names its process in each request, and keeps it for as long as the process runs. Pages that need a process
   * get them in turn, so two pages get two processes. Other requests name no process, and take no turn.
   */
  #choose(wanted: string | undefined): number | undefined {
    const [first] = this.#ports;
    if (first === undefined || wanted === undefined) return first?.[1];
    if (this.#ports.has(wanted)) return this.#ports.get(wanted);
    const [name, port] = first;
    this.remove(name);
    this.add(name, port);
    return port;
  }
}

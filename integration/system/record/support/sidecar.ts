import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";

/** How a proxy closes the connection of its client if its own connection has failed: with FIN, or with RST. */
export type HangUp = "end" | "resetAndDestroy";

/** The TCP proxy beside a node. It accepts each connection before it dials the target. */
export class Sidecar {
  hangUp: HangUp = "end";
  /** The ports on which it has accepted a connection. */
  readonly used = new Set<number>();
  readonly #routes: ReadonlyMap<number, number>;
  readonly #sockets = new Set<Socket>();
  #servers: Server[] = [];

  /** @param routes from its own ports to those of the targets, all on 127.0.0.1 */
  constructor(routes: ReadonlyMap<number, number>) {
    this.#routes = routes;
  }

  async start(): Promise<void> {
    this.#servers = [...this.#routes].map(([port, target]) =>
      createServer({ noDelay: true }, (client) => {
        this.used.add(port);
        this.#forward(client, target);
      }).listen(port, "127.0.0.1"),
    );
    await Promise.all(this.#servers.map((server) => once(server, "listening")));
  }

  /** Closes all connections, and refuses new ones. */
  stop(): void {
    for (const server of this.#servers.splice(0)) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(client: Socket, port: number): void {
    const target = connect({ host: "127.0.0.1", port, noDelay: true });
    for (const socket of [client, target]) this.#sockets.add(socket.on("close", () => this.#sockets.delete(socket)));
    client.pipe(target).pipe(client);
    client.on("error", () => target.destroy());
    target.on("error", () => (client.writableEnded ? client.destroy() : client.resume()[this.hangUp]()));
  }
}

/**
 * Gateways over several processes. Needs `@rollcall/socket.io` and `@nestjs/platform-socket.io`.
 *
 * @packageDocumentation
 */
import type { INestApplicationContext } from "@nestjs/common";
import { IoAdapter } from "@nestjs/platform-socket.io";
import { ClusterSystem } from "@rollcall/cluster";
import { type RollcallAdapterOptions, rollcallAdapter } from "@rollcall/socket.io";
import { Lifecycle } from "../lifecycle.js";

/**
 * Connects the gateways of all processes: `app.useWebSocketAdapter(new RollcallIoAdapter(app))`. A shutdown disconnects
 * their clients before the node leaves.
 *
 * The options are those of `rollcallAdapter`. A gateway with its own `port` or `path` appends them to the adapter's
 * `name`, as in `3001/admin`. An emitter needs that name. Such a port has to be the same in all processes.
 */
export class RollcallIoAdapter extends IoAdapter {
  readonly #app: INestApplicationContext;
  readonly #options: RollcallAdapterOptions;

  constructor(app: INestApplicationContext, options: RollcallAdapterOptions = {}) {
    super(app);
    this.#app = app;
    this.#options = options;
  }

  override createIOServer(...args: Parameters<IoAdapter["createIOServer"]>): ReturnType<IoAdapter["createIOServer"]> {
    const [port, options] = args;
    const server = super.createIOServer(port, options);
    // Gateways with another port or path are other servers, whose events must not mix.
    const own = port || options?.path ? `${port || ""}${options?.path ?? ""}` : "";
    const name = `${this.#options.name ?? ""}${own}`;
    const named = name === "" ? this.#options : { ...this.#options, name };
    server.adapter(rollcallAdapter(this.#app.get(ClusterSystem), named));
    this.#app.get(Lifecycle).addServer(server);
    return server;
  }
}

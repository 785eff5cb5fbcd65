import type { ServerControl } from "../servers/server-process.ts";
import type { RegistryServer } from "./registry.ts";

type Client = Pick<RegistryServer, "put" | "remove" | "ids">;

/** The part of a {@link RegistryServer} that only passes calls on to its process and its client. */
export class RunningRegistry implements ServerControl, Client {
  readonly port: number;
  readonly #process: ServerControl;
  readonly #client: Client;

  constructor(port: number, process: ServerControl, client: Client) {
    this.port = port;
    this.#process = process;
    this.#client = client;
  }

  kill = () => this.#process.kill();
  pause = () => this.#process.pause();
  resume = () => this.#process.resume();
  put: Client["put"] = (service, instances) => this.#client.put(service, instances);
  remove: Client["remove"] = (service, instances) => this.#client.remove(service, instances);
  ids: Client["ids"] = (service) => this.#client.ids(service);

  start(): Promise<void> {
    return this.#process.start();
  }
}

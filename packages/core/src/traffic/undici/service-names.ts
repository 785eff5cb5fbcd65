import { requireOption } from "../../contract/discovery-error.js";
import { emitWarning } from "../../runtime/stderr.js";
import type { Balancer } from "../balancer.js";
import { isAddress } from "../connect-failure.js";
import type { ServiceOrigin } from "./service-request.js";

export interface NamedService extends ServiceOrigin {
  readonly balancer: Balancer;
}

/** Finds the balancer for the origin of a request. */
export class ServiceNames {
  readonly #owner: string;
  /** By origin, as `URL` writes it. */
  readonly #services = new Map<string, NamedService>();
  /** The hosts of the services by their names without a port, until a request with another port has been reported. */
  readonly #unreported = new Map<string, string>();

  /** @throws DiscoveryError `INVALID_OPTION` */
  constructor(owner: string, services: Readonly<Record<string, Balancer>>) {
    this.#owner = owner;
    const entries = Object.entries(Object(services) as typeof services);
    requireOption(owner, "services", entries.length > 0, "an object with a balancer for each host, such as { orders }");
    for (const [name, balancer] of entries) {
      requireOption(owner, `services.${name}`, typeof balancer?.call === "function", "a balancer");
      const isHost = URL.parse(`http://${name}`)?.host === name;
      requireOption(owner, JSON.stringify(name), isHost, "the host of a URL, in lower case and without the port 80");
      for (const { host, hostname, origin, protocol } of [new URL(`http://${name}`), new URL(`https://${name}`)]) {
        const servername = protocol === "https:" && !isAddress(hostname) ? hostname : undefined;
        // `orders` and `orders:443` have the same origin for HTTPS, which belongs to the first form.
        if (host === name || !this.#services.has(origin))
          this.#services.set(origin, { balancer, host, protocol, servername });
        this.#unreported.set(hostname, name);
      }
    }
  }

  /** @returns undefined for any other host */
  find(origin: string): NamedService | undefined {
    const usual = this.#services.get(origin);
    const url = usual ? null : URL.parse(origin);
    if (url === null) return usual;
    const service = this.#services.get(url.origin);
    const name = this.#unreported.get(url.hostname);
    if (service === undefined && name !== undefined) {
      this.#unreported.delete(url.hostname);
      const advice = `If it is meant for the service ${name}, write that host in the URL, or name ${JSON.stringify(url.host)} too`;
      emitWarning(`${this.#owner}: a request to ${url.origin} goes to DNS, because its port is another. ${advice}.`);
    }
    return service;
  }
}

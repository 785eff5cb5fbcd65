import { Agent, request } from "node:http";
import { setTimeout as pause } from "node:timers/promises";

const PER_SECOND = 300;
const AUCTIONS = 100;

/** Sends requests at a fixed rate, however slow the responses are: bids, and as many reads. Repeats none. */
export class Bidders {
  /** One line for each request with an unexpected response. */
  readonly failures: string[] = [];
  /** The number of confirmed bids, by auction. */
  readonly accepted = new Map<string, number>();
  /** The ports of the processes that have responded. */
  readonly upstreams = new Set<number>();
  requests = 0;
  readonly #port: number;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #running = new Set<Promise<void>>();
  readonly #sending: Promise<number>;
  #isOver = false;

  constructor(port: number) {
    this.#port = port;
    this.#sending = this.#send();
  }

  /** @returns the requests per second */
  async stop(): Promise<number> {
    this.#isOver = true;
    const perSecond = await this.#sending;
    await Promise.all(this.#running);
    this.#agent.destroy();
    return perSecond;
  }

  async #send(): Promise<number> {
    const begun = performance.now();
    const seconds = () => (performance.now() - begun) / 1_000;
    while (!this.#isOver) {
      await pause(2);
      while (this.requests < seconds() * PER_SECOND) {
        const sent = this.#request(this.requests++)
          .catch((error) => void this.failures.push(`after ${seconds().toFixed(2)} s: ${error.message}`))
          .finally(() => this.#running.delete(sent));
        this.#running.add(sent);
      }
    }
    return Math.round(this.requests / seconds());
  }

  async #request(number: number): Promise<void> {
    const auction = `lot-${Math.floor(number / 2) % AUCTIONS}`;
    const isBid = number % 2 === 0;
    // Each seventh bid is too low.
    const bid = JSON.stringify({ cents: number % 7 === 0 ? 0 : number });
    const { body, status } = await this.#exchange(
      `/auctions/${auction}${isBid ? "/bids" : ""}`,
      isBid ? bid : undefined,
    );
    if (status === 201) this.accepted.set(auction, (this.accepted.get(auction) ?? 0) + 1);
    const refusal = isBid ? status === 409 && body.includes('"minimum"') : status === 404 && body.includes("no bids");
    if (status !== (isBid ? 201 : 200) && !refusal) throw new Error(`${isBid ? "POST" : "GET"} ${status} ${body}`);
  }

  #exchange(path: string, body: string | undefined): Promise<{ status: number | undefined; body: string }> {
    const method = body === undefined ? "GET" : "POST";
    const headers = { "content-type": "application/json" };
    return new Promise((resolve, reject) => {
      request({ agent: this.#agent, host: "127.0.0.1", port: this.#port, method, path, headers }, (response) => {
        this.upstreams.add(Number(/\d+$/.exec(String(response.headers["x-upstream"]))));
        const read = response.setEncoding("utf8").toArray();
        resolve(read.then((parts) => ({ status: response.statusCode, body: parts.join("") })));
      })
        .on("error", reject)
        .end(body);
    });
  }
}

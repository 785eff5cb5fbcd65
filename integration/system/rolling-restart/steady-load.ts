import { Agent, get } from "node:http";
import { setTimeout as pause } from "node:timers/promises";

/**
 * Half of the clients keep their connection open as long as the server does, and can meet a server that closes it. The
 * others open one for each request, and can meet a server that no longer listens.
 */
const CLIENTS = 20;
/** The rate that the clients aim at. */
const PER_SECOND = 500;
/** The longest pause of a client. Its connection is idle then. */
const MAX_PAUSE_MS = 500;
/** Against an answer that never comes. */
const TIMEOUT_MS = 60_000;

export interface LoadReport {
  readonly requests: number;
  readonly perSecond: number;
  readonly slowestMs: number;
  /** One line for each request without the answer 200. */
  readonly failures: readonly string[];
}

/** Sends requests until it is stopped, and counts each of them. */
export class SteadyLoad {
  readonly #port: number;
  readonly #isFixed: boolean;
  readonly #begun = performance.now();
  readonly #clients: readonly Promise<void>[];
  readonly #failures: string[] = [];
  #requests = 0;
  #slowestMs = 0;
  #isOver = false;

  /** @param isFixed whether the rate is kept on a busy machine, too. Otherwise clients pause longer when answers do */
  constructor(port: number, isFixed: boolean) {
    this.#port = port;
    this.#isFixed = isFixed;
    this.#clients = Array.from({ length: CLIENTS }, (_, at) => this.#send(at % 2 === 0));
  }

  get requests(): number {
    return this.#requests;
  }

  async stop(): Promise<LoadReport> {
    this.#isOver = true;
    const seconds = (performance.now() - this.#begun) / 1_000;
    await Promise.all(this.#clients);
    const perSecond = Math.round(this.#requests / seconds);
    return { requests: this.#requests, perSecond, slowestMs: this.#slowestMs, failures: this.#failures };
  }

  async #send(keepAlive: boolean): Promise<void> {
    const agent = new Agent({ keepAlive, maxSockets: 1 });
    const everyMs = (CLIENTS / PER_SECOND) * 1_000;
    let next = performance.now() + Math.random() * everyMs;
    while (!this.#isOver) {
      await pause(Math.max(0, next - performance.now()));
      const begun = performance.now();
      const problem = await request(this.#port, agent);
      const tookMs = performance.now() - begun;
      this.#requests++;
      this.#slowestMs = Math.max(this.#slowestMs, Math.round(tookMs));
      if (problem !== undefined) {
        this.#failures.push(`after ${Math.round(begun - this.#begun)} ms, within ${Math.round(tookMs)} ms: ${problem}`);
      }
      // With a fixed rate, requests that are late are sent at once.
      next = this.#isFixed ? next + everyMs : performance.now() + Math.min(MAX_PAUSE_MS, Math.max(everyMs, tookMs * 4));
    }
    agent.destroy();
  }
}

/** Returns what is wrong with the answer. Never repeats the request. */
function request(port: number, agent: Agent): Promise<string | undefined> {
  return new Promise((resolve) => {
    const sent = get({ agent, port, host: "127.0.0.1", timeout: TIMEOUT_MS }, (response) => {
      let body = "";
      response.setEncoding("utf8").on("data", (text) => {
        body += text;
      });
      response.on("error", (error) => resolve(`the response broke off: ${error.message}`));
      response.on("end", () => resolve(response.statusCode === 200 ? undefined : `${response.statusCode} ${body}`));
    });
    sent.on("timeout", () => sent.destroy(new Error("no answer")));
    sent.on("error", (error: NodeJS.ErrnoException) =>
      resolve(
        `${error.code ?? ""} ${error.message}${sent.reusedSocket ? " (on a connection that was kept open)" : ""}`,
      ),
    );
  });
}

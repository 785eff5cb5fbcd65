import type { ErrorReport, EventReport } from "@rollcall/management";
import { explainConnection, explainForeign, explainReported, explainSilence } from "./explain-failure.js";
import { LiveFailure } from "./live-failure.js";
import { loginHeaders } from "./proxy-login.js";

/** Time limit for an answer. Reports of other nodes take up to 2 s. */
const ANSWER_MS = 10_000;
/** The management sends something every 15 s. */
const SILENCE_MS = 40_000;
/** It sends a snapshot at once. */
const FIRST_EVENT_MS = 5_000;

/** The token for the management, and where it is from. */
export interface Token {
  readonly text: string;
  readonly from: string;
}

export interface ClientOptions {
  readonly token: Token | undefined;
  /** The value of `Authorization` for a proxy. */
  readonly proxyLogin?: string | undefined;
  /** Ends all requests. */
  readonly signal: AbortSignal;
}

/** Sends requests to the management of one node. All methods throw `LiveFailure` if there is no report. */
export class ManagementClient {
  readonly url: URL;
  readonly #options: ClientOptions;

  constructor(url: URL, options: ClientOptions) {
    this.url = url;
    this.#options = options;
  }

  async get<Report extends object>(route: string): Promise<Report> {
    return await this.#report(await this.#send(route, AbortSignal.timeout(ANSWER_MS)));
  }

  async post<Report extends object>(route: string, body: object): Promise<Report> {
    const init = { method: "POST", body: JSON.stringify(body) };
    return await this.#report(await this.#send(route, AbortSignal.timeout(ANSWER_MS), init));
  }

  /** The events of the node, until it ends them. */
  async *events(): AsyncGenerator<EventReport, void, undefined> {
    const silence = new AbortController();
    const giveUpAfter = (ms: number) =>
      setTimeout(() => silence.abort(new LiveFailure("no-answer", explainSilence(this.url, ms))), ms);
    let timer = giveUpAfter(FIRST_EVENT_MS);
    try {
      const response = await this.#send("events", silence.signal);
      if (!response.headers.get("content-type")?.startsWith("text/event-stream")) await this.#report(response);
      let rest = "";
      const decoder = new TextDecoder();
      for await (const part of response.body ?? []) {
        clearTimeout(timer);
        timer = giveUpAfter(SILENCE_MS);
        const blocks = (rest + decoder.decode(part, { stream: true })).split("\n\n");
        rest = blocks.pop() ?? "";
        for (const block of blocks) {
          const [, data] = /^data: (.*)$/m.exec(block) ?? [];
          if (data !== undefined) yield JSON.parse(data) as EventReport;
        }
      }
    } catch (error) {
      throw this.#failure(error);
    } finally {
      clearTimeout(timer);
      silence.abort();
    }
  }

  async #send(route: string, limit: AbortSignal, init: RequestInit = {}): Promise<Response> {
    const { proxyLogin, signal, token } = this.#options;
    const headers = {
      accept: "application/json, text/event-stream",
      ...(init.body === undefined ? {} : { "content-type": "application/json" }),
      ...loginHeaders(token?.text, proxyLogin),
    };
    try {
      const ends = AbortSignal.any([signal, limit]);
      // Not followed: the token is for this server.
      return await fetch(new URL(route, this.url), { ...init, headers, redirect: "manual", signal: ends });
    } catch (error) {
      throw this.#failure(error);
    }
  }

  async #report<Report extends object>(response: Response): Promise<Report> {
    let text: string;
    try {
      text = await response.text();
    } catch (error) {
      throw this.#failure(error);
    }
    const report = parseObject(text);
    if (response.ok && report !== undefined) return report as Report;
    const { code } = (report as Partial<ErrorReport> | undefined)?.error ?? {};
    if (typeof code !== "string") throw new LiveFailure("refused", explainForeign(this.url, response, text));
    const kind = ["UNAUTHORIZED", "READ_ONLY", "NOT_FOUND"].includes(code) ? "refused" : "failed";
    throw new LiveFailure(kind, explainReported(report as ErrorReport, this.url, this.#options.token?.from));
  }

  #failure(error: unknown): unknown {
    const { signal } = this.#options;
    if (signal.aborted) return signal.reason;
    return error instanceof LiveFailure ? error : new LiveFailure("no-answer", explainConnection(this.url, error));
  }
}

function parseObject(text: string): object | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null && !Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

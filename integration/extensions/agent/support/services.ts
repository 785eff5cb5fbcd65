import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";

export const countTo = (length: number) => Array.from({ length }, (_, at) => `${at + 1} `).join("");

interface Body {
  readonly model: string;
  readonly messages: readonly { readonly role: string; readonly content: string }[];
}

/** A request to the model. The response has the chunks of OpenAI's chat completions, as the SDK's provider parses them. */
export class Completion {
  readonly body: Body;
  readonly headers: IncomingHttpHeaders;
  readonly response: ServerResponse;

  constructor(body: Body, headers: IncomingHttpHeaders, response: ServerResponse) {
    this.body = body;
    this.headers = headers;
    this.response = response.setHeader("content-type", "text/event-stream");
  }

  say(content: string): this {
    this.#send({ delta: { content } });
    return this;
  }

  /** Ends the answer, with a tool call for each order. */
  end(...orders: string[]): void {
    for (const [index, order] of orders.entries()) {
      const call = { name: "refund", arguments: JSON.stringify({ order }) };
      this.#send({ delta: { tool_calls: [{ index, id: `call_${index}`, type: "function", function: call }] } });
    }
    this.#send({ delta: {}, finish_reason: orders.length > 0 ? "tool_calls" : "stop" });
    this.response.end("data: [DONE]\n\n");
  }

  /** Ends an answer that has reached the model's limit. */
  cutOff(): void {
    this.#send({ delta: {}, finish_reason: "length" });
    this.response.end("data: [DONE]\n\n");
  }

  refuse(error: object): void {
    this.response.writeHead(400, { "content-type": "application/json" }).end(JSON.stringify({ error }));
  }

  #send(choice: object): void {
    this.response.write(`data: ${JSON.stringify({ choices: [{ index: 0, ...choice }] })}\n\n`);
  }
}

export interface Payment {
  readonly order: string;
  readonly key: string;
  readonly response: ServerResponse;
}

/** A model and a payment service. @returns the server, and the variables that make the example use it */
export async function startServices(
  host: string,
  onCompletion: (completion: Completion) => unknown,
  onPayment: (payment: Payment) => unknown,
) {
  const server = createServer((request, response) => {
    const { headers, url } = request;
    json(request).then(
      (body) =>
        url === "/v1/chat/completions"
          ? onCompletion(new Completion(body as Body, headers, response))
          : onPayment({ order: (body as Payment).order, key: String(headers["idempotency-key"]), response }),
      () => response.destroy(),
    );
  });
  server.keepAliveTimeout = 0;
  await once(server.listen(0, host), "listening");
  const url = `http://${host}:${(server.address() as AddressInfo).port}`;
  return { server, env: { MODEL_URL: `${url}/v1`, MODEL: "small", MODEL_KEY: "key", REFUND_URL: `${url}/refunds` } };
}

import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { folder, kubeconfigFile } from "./kubeconfig-file.js";
import type { Written } from "./objects.js";

export interface Received {
  /** The method and the URL. */
  readonly line: string;
  readonly headers: IncomingMessage["headers"];
  readonly body: Written | undefined;
}

/** The status and the body of a response. Undefined: there is no response. */
export type Scripted = readonly [status: number, body?: unknown, headers?: Record<string, string>] | undefined;

/** A server for one test, which gives the scripted responses in their order. A function gets the request. */
export async function scriptedServer(...script: (Scripted | ((received: Received) => Scripted))[]) {
  const received: Received[] = [];
  const server = createServer(async (request, response) => {
    const { method, url, headers } = request;
    const body = method === "GET" ? undefined : ((await json(request)) as Written);
    const each = { line: `${method} ${url}`, headers, body };
    const next = received.push(each) > script.length ? ([500] as const) : script[received.length - 1];
    const [status, sent = {}, more] = (typeof next === "function" ? next(each) : next) ?? [];
    if (status !== undefined) response.writeHead(status, more).end(`${JSON.stringify(sent)}\n`);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const kubeconfig = await kubeconfigFile(await folder(onTestFinished), { server: url, namespace: "shop" });
  return { kubeconfig, received, url };
}

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { type Action, DRAIN_MS, END } from "../shop.ts";

export interface Endpoints {
  readonly port: number;
  readonly readyUrl: string;
}

/** Of a node of Rollcall, as `Date.now()` counts. */
export interface Moments {
  readonly hostedAt: number;
  readonly joinedAt: number;
}

type Act = (action: Action, account: number) => Promise<unknown>;

/** Serves as a side without Rollcall: it is ready at once, and ends after `SIGTERM`. */
export async function serveUntilSignal(act: Act, dispose: () => Promise<unknown>): Promise<Endpoints> {
  const server = createServer();
  const end = () => server.close(() => void dispose().then(() => process.exit(0)));
  process.on("SIGTERM", () => setTimeout(end, DRAIN_MS));
  const port = await serve(server, act);
  const readyPort = await listen(createServer((_, response) => response.end()));
  return { port, readyUrl: `http://127.0.0.1:${readyPort}/ready` };
}

/** Serves `/<action>/<account>`. A response ends with the milliseconds of its handler. @returns the port */
export function serve(server: Server, act: Act): Promise<number> {
  server.on("request", async ({ url = "" }, response) => {
    const [, action, account] = url.split("/");
    const since = performance.now();
    const end = (body: unknown) => response.end(`${body} ${(performance.now() - since).toFixed(2)}${END}`);
    try {
      end(await act(action as Action, Number(account)));
    } catch (error) {
      response.statusCode = 503;
      end((error as { code?: string }).code ?? error);
    }
  });
  return listen(server);
}

/** @returns the port */
async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

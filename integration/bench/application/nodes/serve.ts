import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { type Action, END } from "../shop.ts";

export interface Endpoints {
  readonly port: number;
  readonly readyUrl: string;
}

/** Serves `/<action>/<account>`. @returns the port */
export function serve(server: Server, act: (action: Action, account: number) => Promise<unknown>): Promise<number> {
  server.on("request", async ({ url = "" }, response) => {
    const [, action, account] = url.split("/");
    try {
      response.end(`${await act(action as Action, Number(account))}${END}`);
    } catch (error) {
      response.statusCode = 503;
      response.end(`${(error as { code?: string }).code ?? error}${END}`);
    }
  });
  return listen(server);
}

/** @returns the port */
export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

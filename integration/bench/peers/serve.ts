import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

/** The HTTP server of each candidate that runs in Node.js. @returns its port */
export async function serve(add: (key: string) => Promise<number>): Promise<number> {
  const server = createServer({ keepAliveTimeout: 60_000 }, (request, response) => {
    add(String(request.url).slice(1)).then(
      (count) => response.end(String(count)),
      (error) => response.writeHead(500).end(String(error)),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

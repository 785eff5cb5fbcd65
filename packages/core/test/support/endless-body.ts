import type { ServerResponse } from "node:http";

/** Sends a JSON body that does not end. It stops at 256 MiB, so that a client without a limit fails the test. */
export function sendEndlessBody(response: ServerResponse): void {
  const chunk = Buffer.alloc(2 ** 20, " ");
  let left = 256;
  const send = () => {
    while (left-- > 0) if (!response.write(chunk)) return;
    response.destroy();
  };
  response.writeHead(200, { "content-type": "application/json" }).on("drain", send);
  send();
}

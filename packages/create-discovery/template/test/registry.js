/**
 * A small registry to develop against: `node test/registry.js 8080`. Replace it with the real one.
 *
 *     GET    /services/orders                              lists the records of a service
 *     PUT    /services/orders/10.0.0.7:7337?ttlMs=15000    writes a record, which expires
 *     DELETE /services/orders/10.0.0.7:7337                removes it
 */
import { createServer } from "node:http";

// with-backend: import { serveRecord } from "./records.js";

/** @type {Map<string, { record: unknown, expiresAt: number }>} */
const records = new Map();

const server = createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? "/", "http://registry");
  const path = decodeURIComponent(pathname);
  const answer = (/** @type {number} */ status, /** @type {unknown} */ body = null) =>
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));

  const { authorization = "Bearer secret" } = request.headers;
  if (authorization !== "Bearer secret") return answer(401);
  // with-backend: if (path.startsWith("/records/")) return answer(200, await serveRecord(pathname, request));
  if (request.method === "GET") {
    const live = [...records].filter(([key, { expiresAt }]) => key.startsWith(`${path}/`) && expiresAt > Date.now());
    return answer(
      200,
      live.map(([, { record }]) => record),
    );
  }
  if (request.method === "DELETE") {
    records.delete(path);
    return answer(200);
  }
  const record = JSON.parse((await request.toArray()).join(""));
  records.set(path, { record, expiresAt: Date.now() + Number(searchParams.get("ttlMs") ?? Number.POSITIVE_INFINITY) });
  return answer(200);
});

server.listen(Number(process.argv[2] ?? 0), "127.0.0.1", () => {
  const address = server.address();
  const port = typeof address === "object" && address?.port;
  if (process.send) process.send(port);
  else console.log(`The registry answers at http://127.0.0.1:${port}`);
});
// Ends with the process that has started it.
process.on("disconnect", () => process.exit());

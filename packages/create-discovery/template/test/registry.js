/**
 * A small registry to develop against: `node test/registry.js 8080`. Replace it with the real one.
 *
 *     GET    /services/orders                              lists the records of a service
 *     PUT    /services/orders/10.0.0.7:7337?ttlMs=15000    writes a record, which expires
 *     DELETE /services/orders/10.0.0.7:7337                removes it
 *
 * A record keeps the parameter `writer`. With `ifOwn`, a request does nothing if the record has another writer.
 */
import { createServer } from "node:http";

// with-backend: import { serveRecord } from "./records.js";

/** @type {Map<string, { record: unknown, writer: string | null, expiresAt: number }>} */
const records = new Map();

const server = createServer(async (request, response) => {
  // The path stays encoded, so that the service `orders/eu` is no part of `orders`.
  const { pathname: path, searchParams } = new URL(request.url ?? "/", "http://registry");
  const answer = (/** @type {number} */ status, /** @type {unknown} */ body = null) =>
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));

  const { authorization = "Bearer secret" } = request.headers;
  if (authorization !== "Bearer secret") return answer(401);
  // with-backend: if (path.startsWith("/records/")) return answer(200, await serveRecord(path, request));
  if (request.method === "GET") {
    const live = [...records].filter(([key, { expiresAt }]) => key.startsWith(`${path}/`) && expiresAt > Date.now());
    return answer(
      200,
      live.map(([, { record }]) => record),
    );
  }
  const body = Buffer.concat(await request.toArray()).toString();
  const writer = searchParams.get("writer");
  const present = records.get(path);
  const isForeign = present !== undefined && present.expiresAt > Date.now() && present.writer !== writer;
  if (isForeign && searchParams.has("ifOwn")) return answer(200);
  const expiresAt = Date.now() + Number(searchParams.get("ttlMs") ?? Number.POSITIVE_INFINITY);
  if (request.method === "DELETE") records.delete(path);
  else records.set(path, { record: JSON.parse(body), writer, expiresAt });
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

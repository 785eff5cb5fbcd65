import { createServer, type IncomingMessage } from "node:http";
import { ClusterSystem } from "@rollcall/cluster";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { entities } from "@rollcall/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { Auction } from "./auction.js";

const [port = "3001", path = "auctions.db"] = process.argv.slice(2);

const system = await ClusterSystem.start("auctions", (settings) => {
  settings.backend = sqliteBackend({ path });
  settings.node.port = 0; // any free port, which the other processes learn from the backend
  settings.development = process.env.NODE_ENV === "development";
});
const auctions = entities(system).host("auction", { actor: Auction, store: true });

async function respond({ method, url = "/" }: IncomingMessage): Promise<[status: number, body: unknown]> {
  const [, name, search] = /^\/([\w-]{1,100})(\?.*)?$/.exec(url) ?? [];
  if (!name) return [404, { error: "Name an auction, such as /vase." }];
  if (method !== "GET" && method !== "POST" && method !== "PUT") return [405, { error: "Use GET, POST or PUT." }];
  const query = new URLSearchParams(search);
  const auction = auctions.get(name);
  if (method === "POST") {
    const bidder = query.get("bidder");
    if (!bidder || bidder.length > 100) return [400, { error: "bidder must have 1 to 100 characters." }];
    const cents = Number(query.get("cents"));
    if (!Number.isSafeInteger(cents) || cents < 1) return [400, { error: "cents must be a positive integer." }];
    const isAccepted = await auction.bid(bidder, cents);
    return [isAccepted ? 200 : 409, { isAccepted }];
  }
  if (method === "PUT") {
    const seconds = Number(query.get("seconds"));
    if (!(seconds > 0 && seconds < 1e9)) return [400, { error: "seconds must be a positive number." }];
    await auction.closeAt(Date.now() + Math.ceil(seconds * 1_000));
  }
  return [200, await auction.status()];
}

const server = createServer(async (request, response) => {
  // After an error, a bid may or may not be stored. The status tells.
  const [status, body] = await respond(request).catch((error: unknown) => {
    console.error(error); // its message can name nodes and files, so the visitor does not get it
    return [503, { error: "The auction is unavailable. Please try again." }] as const;
  });
  response.writeHead(status, { "content-type": "application/json" }).end(`${JSON.stringify(body)}\n`);
});
gracefulShutdown(system, { servers: [server] });
await system.cluster.joined();
server.listen(Number(port), "127.0.0.1", () => console.log(`http://127.0.0.1:${port}`));

/** A registered server that stops on SIGTERM: `server.ts NAME consul|etcd URL`. */
import { setTimeout } from "node:timers/promises";
import { consulDiscovery } from "@rollcall/consul";
import { etcdDiscovery } from "@rollcall/etcd";
import { announceServer } from "@rollcall/grpc";
import { startEcho } from "../support/echo.ts";

const [name = "", registry, url = ""] = process.argv.slice(2);
const discovery = (registry === "consul" ? consulDiscovery : etcdDiscovery)({ service: "restarts", url });
// Calls take a moment, so that some are in flight at any time.
const { server, host, port } = await startEcho(name, { onCall: () => setTimeout(5) });
const announced = await announceServer(server, discovery, { host, port });
process.once("SIGTERM", async () => {
  await announced.stop();
  await discovery[Symbol.asyncDispose]();
});

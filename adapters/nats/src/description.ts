import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { checkUnusedParts, endpointsOf, serversOf, withParts, withServers } from "@rollcall/core/adapter";
import { createDiscovery } from "./discovery.js";
import { NATS_DEFAULTS } from "./setup/options.js";

function optionsOf(url: AdapterUrl): AdapterUrl["options"] & { service: string } {
  const { scheme, path, user } = url;
  const isToken = (user?.password ?? Object(url.options.auth).pass) === undefined;
  const auth = user && (isToken ? { token: user.name } : { user: user.name, pass: user.password });
  const options = withParts({ auth }, url.options);
  if (scheme === "nats")
    return { service: "", ...withParts({ service: path }, withServers(endpointsOf(url, 4222), options)) };
  // The parts of the path before the service belong to the URL of the WebSocket.
  const parts = path.split("/").filter((part) => part !== "");
  const service = String(options.service ?? parts.pop() ?? "");
  if (url.servers.length === 0) checkWebSocketParts(scheme, parts, options);
  const servers = url.servers.map((server) => [`${scheme}://${server}`, ...parts].join("/"));
  return { service, ...withServers(servers, options) };
}

/** The scheme and the path of a WebSocket URL apply only to the servers that stand between them. */
function checkWebSocketParts(scheme: string, path: readonly string[], options: AdapterUrl["options"]): void {
  const servers = [options.url ?? NATS_DEFAULTS.url].flat().map(String);
  const does = "connects as the option url or its default says";
  if (!servers.every((server) => server.toLowerCase().startsWith(`${scheme}:`))) {
    const part = `the scheme ${scheme} of a URL without a server`;
    const instead = { does, advice: `Write the server after ${scheme}://` };
    const topic = scheme === "wss" ? "tls" : "other";
    checkUnusedParts("nats", [{ part, topic }], { [topic]: instead });
  }
  if (path.length === 0) return;
  checkUnusedParts("nats", [{ part: "the path before the service", topic: "place" }], {
    place: {
      does,
      advice: `To stay with the present nodes, remove that part. Otherwise write the server after ${scheme}://`,
    },
  });
}

/** Reads `nats:` URLs, for `discoveryFromUrl` and the command line. */
export const natsAdapter: AdapterDescription = {
  schemes: ["nats", "ws", "wss"],
  examples: ["nats://127.0.0.1:4222/orders"],
  whenEmpty: "The server accepted the connection, and no instance responded within a second.",
  optionTypes: {
    url: "list",
    maxInstances: "number",
    tls: "group",
    client: "object",
  },
  acceptsUser: true,
  discovery: (url) => createDiscovery(optionsOf(url)),
  source(url) {
    const { url: given, prefix = NATS_DEFAULTS.prefix, service } = optionsOf(url);
    return { server: serversOf(given ?? NATS_DEFAULTS.url), prefix, service };
  },
};

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { ClusterSystem } from "@rollcall/cluster";
import { type EventReport, managementHandler } from "@rollcall/management";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { codeOf } from "./support/ask.js";

/** Serves the management of a system in a server of its own. */
async function serve(system: ClusterSystem) {
  const server = createServer(managementHandler(system, { requireToken: false })).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  await once(server, "listening");
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** A node that is up alone, in a server of its own. */
async function startServed() {
  const system = await ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
  });
  onTestFinished(async () => void (await system.shutdown()));
  const served = await serve(system);
  await system.cluster.joined();
  return { system, ...served };
}

/** Opens the stream of events, and reads them one by one. */
async function open(url: string) {
  const client = new AbortController();
  const response = await fetch(`${url}/events`, { signal: client.signal });
  const events = readEvents(response);
  return { client, response, next: async () => (await events.next()).value as EventReport | undefined };
}

async function* readEvents({ body }: Response): AsyncGenerator<EventReport, undefined> {
  let text = "";
  const decoder = new TextDecoder();
  for await (const part of body ?? []) {
    text += decoder.decode(part, { stream: true });
    for (let end = text.indexOf("\n\n"); end >= 0; end = text.indexOf("\n\n")) {
      const [, id, kind, data = ""] = /^id: (\d+)\nevent: (\w+)\ndata: (.*)$/.exec(text.slice(0, end)) ?? [];
      text = text.slice(end + 2);
      if (id === undefined) continue;
      const event = JSON.parse(data) as EventReport;
      expect(event.kind).toBe(kind);
      yield event;
    }
  }
  return undefined;
}

describe("GET /events", () => {
  it("sends a snapshot and then each change", async () => {
    const { system, url } = await startServed();
    const { client, next, response } = await open(url);
    expect(response.headers.get("content-type")).toBe("text/event-stream");
    const self = String(system.cluster.self);
    expect(await next()).toMatchObject({
      kind: "snapshot",
      self,
      leader: self,
      members: [{ node: self, status: "up" }],
    });
    const other = await ClusterSystem.start("orders", (settings) => {
      settings.node.port = 0;
    });
    onTestFinished(() => other.shutdown());
    await other.cluster.join(system.cluster.self.address);
    const node = String(other.cluster.self);
    expect(await next()).toMatchObject({ kind: "membership", member: { node, isSelf: false }, to: "joining" });
    client.abort();
  });

  it("ends with the reason when the system ends, which does not wait for clients", async () => {
    await using world = new SimulatedCluster({
      configure: ({ leadership }) => Object.assign(leadership, { minimumMembers: 1 }),
    });
    const system = await world.start();
    await world.clock.settle(system.cluster.joined());
    const { next } = await open((await serve(system)).url);
    await next();
    const begun = world.clock.now();
    await world.clock.settle(system.shutdown());
    expect(world.clock.now() - begun).toBeLessThan(5_000);
    let last: EventReport | undefined;
    for (let event = await next(); event !== undefined; event = await next()) last = event;
    expect(last).toMatchObject({ kind: "terminated", reason: "left" });
  });

  it("ends when the server of the application closes, which would otherwise wait for the client", async () => {
    const { server, url } = await startServed();
    const { next } = await open(url);
    await next();
    await new Promise((resolve) => {
      server.close(resolve);
    });
    expect(await next()).toBeUndefined();
  });

  it("tells a slow client that it missed events, and continues with a snapshot", async () => {
    await using world = new SimulatedCluster({ configure: ({ events }) => Object.assign(events, { buffered: 2 }) });
    const a = await world.start();
    const response = await managementHandler(a, { requireToken: false })(new Request("http://localhost/events"), {
      address: "127.0.0.1",
    });
    const events = readEvents(response);
    expect((await events.next()).value).toMatchObject({ kind: "snapshot" });
    for (let others = 0; others < 3; others++) {
      const other = await world.start();
      await world.clock.settle(other.cluster.join(a.cluster.self.address));
    }
    const kinds: string[] = [];
    while (kinds.at(-2) !== "lagged") kinds.push(String((await events.next()).value?.kind));
    expect(kinds.at(-1)).toBe("snapshot");
    await events.return(undefined);
  });

  it("leaves nothing behind when clients go, so that later ones are served", async () => {
    const { url } = await startServed();
    for (let round = 0; round < 3; round++) {
      const clients = await Promise.all(Array.from({ length: 50 }, () => open(url)));
      for (const { client, next } of clients) {
        expect(await next()).toMatchObject({ kind: "snapshot" });
        client.abort();
      }
    }
  });

  it("refuses the 101st client", async () => {
    const { url } = await startServed();
    const clients = await Promise.all(Array.from({ length: 100 }, () => open(url)));
    const refused = await fetch(`${url}/events`);
    expect([refused.status, await codeOf(refused)]).toEqual([503, "TOO_MANY_STREAMS"]);
    for (const { client } of clients) client.abort();
  });
});

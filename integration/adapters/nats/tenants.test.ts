import { natsDiscovery } from "@rollcall/nats";
import { describe, expect, it, onTestFinished } from "vitest";
import { NatsServer } from "../../harness/servers/nats.ts";
import { slowClock } from "../../harness/slow-clock.ts";
import { oldNats } from "./versions.ts";

const { program } = oldNats;

describe.skipIf(program === undefined)("several systems on one NATS server, without JetStream", () => {
  it("only receive their own messages, independently of the names of services and prefixes", async () => {
    const server = await NatsServer.start(program as NonNullable<typeof program>);
    onTestFinished(() => server[Symbol.asyncDispose]());
    const places = [
      { service: "orders" },
      { service: "orders.eu" },
      { service: "orders-eu" },
      { service: "ORDERS" },
      { service: "alive" },
      { service: "orders", prefix: "staging" },
      { service: "orders", prefix: "staging.rollcall" },
    ];
    const discoveries = places.map((place) =>
      natsDiscovery({ ...place, url: `127.0.0.1:${server.port}`, gatherMs: 100, clock: slowClock }),
    );
    for (const discovery of discoveries) onTestFinished(() => discovery[Symbol.asyncDispose]());
    await Promise.all(
      discoveries.map((discovery, index) =>
        discovery.announce({ host: "10.0.0.1", port: 7000 + index, id: `n${index}` }),
      ),
    );
    const listings = await Promise.all(discoveries.map((discovery) => discovery.lookup()));
    expect(listings.map((listing) => listing.map(({ id }) => id))).toEqual(places.map((_, index) => [`n${index}`]));
  });

  /** The outcome of a lookup of each service, all at once in this process. */
  async function lookUpAll(configuration: string, services: readonly string[], more = {}): Promise<unknown[]> {
    const server = await NatsServer.start(program as NonNullable<typeof program>, configuration);
    onTestFinished(() => server[Symbol.asyncDispose]());
    const options = { url: `127.0.0.1:${server.port}`, gatherMs: 100, clock: slowClock, ...more };
    return await Promise.all(
      services.map(async (service) => {
        await using discovery = natsDiscovery({ ...options, service });
        return await discovery.lookup().catch(({ code }) => code);
      }),
    );
  }

  it("are all listed although one connection cannot have all their subscriptions", async () => {
    const services = Array.from({ length: 12 }, (_, at) => `service-${at}`);
    expect(await lookUpAll("max_subscriptions: 7", services)).toEqual(services.map(() => []));
  });

  it("are listed beside a forbidden service whose name begins like theirs", async () => {
    const permissions = '{ subscribe: { deny: "rollcall.orders.eu.>" } }';
    const users = `authorization { users: [{ user: shop, password: secret, permissions: ${permissions} }] }`;
    const auth = { user: "shop", pass: "secret" };
    expect(await lookUpAll(users, ["orders", "orders.eu"], { auth })).toEqual([[], "FORBIDDEN"]);
  });
});

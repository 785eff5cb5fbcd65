import { setTimeout as pause } from "node:timers/promises";
import { natsDiscovery } from "@rollcall/nats";
import { describe, expect, it } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { ClientProcess } from "../../harness/registries/client-process.ts";
import { RecordingSubscriber } from "../../harness/registries/recording-subscriber.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { NatsServer } from "../../harness/servers/nats.ts";
import { until } from "../../harness/until.ts";
import { natsRegistry } from "./registry.ts";
import { natsVersions } from "./versions.ts";

const TIMES = { ttlMs: 6_000, gatherMs: 500, timeoutMs: 5_000 } as const;

for (const { name, program } of natsVersions) {
  describe.skipIf(program === undefined)(`the certificate of ${name}`, { concurrent: true }, () => {
    async function serverWith(configuration: string, onEnd: Cleanup): Promise<NatsServer> {
      const server = await NatsServer.start(program as Program, configuration);
      onEnd(() => server[Symbol.asyncDispose]());
      return server;
    }

    it("may contain only the address of the server", async ({ onTestFinished }) => {
      const authority = await Authority.create(onTestFinished);
      const { certificateFile, keyFile } = await authority.issue("server", "IP:127.0.0.1");
      const server = await serverWith(
        `tls { cert_file: "${certificateFile}", key_file: "${keyFile}" }`,
        onTestFinished,
      );
      const options = { service: "orders", url: `127.0.0.1:${server.port}`, ...TIMES };
      await using discovery = natsDiscovery({ ...options, tls: { ca: authority.certificate } });
      expect(await discovery.lookup()).toEqual([]);
      await using named = natsDiscovery({
        ...options,
        url: `localhost:${server.port}`,
        tls: { ca: authority.certificate },
      });
      await expect(named.lookup()).rejects.toMatchObject({ code: "MISCONFIGURED" });

      // Without further options, the process trusts the authority through its environment.
      const trusting = { env: { NODE_EXTRA_CA_CERTS: authority.certificateFile }, onEnd: onTestFinished };
      const client = new ClientProcess({ module: "@rollcall/nats", factory: "natsDiscovery", options }, trusting);
      await client.lists([]);
    });

    it("may contain the name of the first server when another one has to take over", async ({
      onTestFinished,
      skip,
    }) => {
      skip(
        name === "NATS 2.9",
        "it advertises other servers only before the TLS handshake, where the client ignores them",
      );
      const authority = await Authority.create(onTestFinished);
      const { certificateFile, keyFile } = await authority.issue("server", "DNS:localhost");
      const routes = [await freePort(), await freePort()];
      const urls = routes.map((port) => `nats://127.0.0.1:${port}`).join(", ");
      const configure = (port: number) => `
        cluster { name: test, listen: "127.0.0.1:${port}", routes: [${urls}] }
        tls { cert_file: "${certificateFile}", key_file: "${keyFile}" }`;
      const [one, two] = await Promise.all(routes.map((port) => serverWith(configure(port), onTestFinished)));
      const tls = { ca: authority.certificate };
      const at = ({ port }: NatsServer) => `localhost:${port}`;
      const discovery = natsDiscovery({ service: "orders", url: at(one as NatsServer), tls, ...TIMES });
      const elsewhere = natsDiscovery({ service: "orders", url: at(two as NatsServer), tls, ...TIMES });
      onTestFinished(() => elsewhere[Symbol.asyncDispose]());
      await elsewhere.announce({ host: "10.0.0.1", port: 7337, id: "node-1" });
      const subscriber = new RecordingSubscriber(discovery, natsRegistry(name, program as Program));
      onTestFinished(() => subscriber[Symbol.asyncDispose]());
      await subscriber.lists([1]);

      await one?.process.kill();

      expect((await subscriber.noticesTrouble()).code).toBe("UNAVAILABLE");
      await until(() => subscriber.isLive, "another server has taken over");
      // Later listings only contain instances that have sent a heartbeat since then.
      await pause(2 * TIMES.ttlMs);
      expect(subscriber.ids).toEqual(["node-1"]);
      expect(subscriber.problems.map(({ code }) => code)).toEqual(["UNAVAILABLE"]);
    });

    it("does not hide the error of a server that allows too few subscriptions", async ({ onTestFinished }) => {
      const server = await serverWith("max_subscriptions: 2", onTestFinished);
      await using discovery = natsDiscovery({ service: "orders", url: `127.0.0.1:${server.port}`, ...TIMES });
      const refusal = { code: "UNAVAILABLE", message: expect.stringContaining("maximum subscriptions exceeded") };
      await expect(discovery.lookup()).rejects.toMatchObject(refusal);
      await expect(discovery.subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(refusal);
    });
  });
}

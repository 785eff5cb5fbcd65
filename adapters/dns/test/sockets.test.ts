import { createSocket } from "node:dgram";
import { createServer } from "node:net";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { type DnsDiscoveryOptions, dnsDiscovery } from "../src/index.js";
import { NameServer } from "./support/name-server.js";
import { a, type ReceivedQuery, readQuery, respond, SERVFAIL, srv } from "./support/replies.js";
import type { Behaviour } from "./support/simulated-servers.js";

const NAME = "orders.example";
const good = { answers: [a(NAME, "10.1.0.1")] };
const evil = { answers: [a(NAME, "10.6.6.6")] };

async function serving(behaviour: Behaviour): Promise<NameServer> {
  const server = await NameServer.start(behaviour);
  onTestFinished(() => server.close());
  return server;
}

function lookup(servers: readonly NameServer[], more: Partial<DnsDiscoveryOptions> = {}) {
  const addresses = servers.map(({ address }) => address);
  return dnsDiscovery({ name: NAME, port: 7337, type: "A", url: addresses, ...more }).lookup();
}

const found = [{ host: "10.1.0.1", port: 7337 }];

describe("on real sockets", () => {
  it("each query uses another port", async () => {
    const server = await serving(() => good);
    const ports = new Set<number | undefined>();
    for (let time = 0; time < 10; time++) {
      expect(await lookup([server])).toEqual(found);
      ports.add(server.lastAsker?.port);
    }
    expect(ports.size).toBeGreaterThan(5);
  });

  it("an answer from an address other than the server's is ignored", async () => {
    const stranger = createSocket("udp4");
    onTestFinished(() => void stranger.close());
    const server = await serving((query) => {
      const asker = server.lastAsker;
      stranger.send(respond(query, evil), asker?.port as number, asker?.address as string);
      return { ...good, afterMs: 100 };
    });
    expect(await lookup([server])).toEqual(found);
  });

  it("a query is repeated if the server drops the first datagram", async () => {
    let count = 0;
    const server = await serving(() => (++count > 1 ? good : undefined));
    expect(await lookup([server], { retransmitMs: 20 })).toEqual(found);
  });

  it("the next server is queried if one drops all datagrams, and a late answer is ignored", async () => {
    const silent = await serving(() => ({ ...evil, afterMs: 300 }));
    const server = await serving(() => good);
    expect(await lookup([silent, server], { retransmitMs: 20 })).toEqual(found);
  });

  it("the next server is queried at once if a port is closed", async () => {
    const gone = await serving(() => good);
    await gone.close();
    const server = await serving(() => good);
    // The clock stands still, so a lookup that waits for the time to retransmit never ends.
    expect(await lookup([gone, server], { clock: new VirtualClock() })).toEqual(found);
    const refused = { code: "UNAVAILABLE", message: expect.stringMatching(/ECONNREFUSED.*its port is closed/) };
    await expect(lookup([gone])).rejects.toMatchObject(refused);
    await expect(lookup([gone], { preferTcp: true })).rejects.toMatchObject(refused);
  });

  it.each([false, true])(
    "the next server is queried at once if there is no route to one (preferTcp %s)",
    async (preferTcp) => {
      const server = await serving(() => good);
      const nowhere = "255.255.255.255:53"; // the system refuses to connect to it, so that nothing is sent
      expect(await lookup([{ address: nowhere } as NameServer, server], { preferTcp, retransmitMs: 2900 })).toEqual(
        found,
      );
      const failure = { code: "UNAVAILABLE", message: expect.stringContaining(`${nowhere} cannot be reached`) };
      await expect(lookup([{ address: nowhere } as NameServer], { preferTcp })).rejects.toMatchObject(failure);
    },
  );

  it("300 SRV records with their addresses arrive by TCP", async () => {
    const numbers = Array.from({ length: 300 }, (_, index) => index);
    const all = {
      answers: numbers.map((number) => srv(NAME, `n${number}.example`, 7000 + number)),
      additionals: numbers.map((number) => a(`n${number}.example`, `10.1.${number >> 8}.${number & 255}`)),
    };
    const ways: string[] = [];
    const server = await serving(({ way }) => {
      ways.push(way);
      return way === "udp" ? { isTruncated: true } : all;
    });
    const options = { name: NAME, url: [server.address] };
    expect(await dnsDiscovery(options).lookup()).toHaveLength(300);
    expect(await dnsDiscovery({ ...options, preferTcp: true }).lookup()).toHaveLength(300);
    expect(ways).toEqual(["udp", "tcp", "tcp"]);
  });

  it("preferTcp returns the records that a server omits from datagrams without a notice", async () => {
    const two = { answers: [...good.answers, a(NAME, "10.1.0.2")] };
    const server = await serving(({ way }) => (way === "udp" ? good : two));
    expect(await lookup([server])).toHaveLength(1);
    expect(await lookup([server], { preferTcp: true })).toHaveLength(2);
  });

  it("a TCP answer may arrive in any pieces, and after other messages", async () => {
    const answers: ((query: ReceivedQuery) => Buffer)[] = [
      (query) => respond(query, { ...evil, id: (query.id + 1) % 0x1_0000 }),
      (query) => respond(query, good),
    ];
    const tcp = createServer((socket) => {
      socket.setNoDelay(true);
      socket.on("error", () => {});
      socket.once("data", async (bytes: Buffer) => {
        const query = readQuery(bytes.subarray(2));
        const framed = answers.flatMap((answer) => {
          const length = Buffer.alloc(2);
          length.writeUInt16BE(answer(query).length);
          return [length, answer(query)];
        });
        for (const byte of Buffer.concat(framed)) await new Promise((sent) => socket.write(Buffer.of(byte), sent));
      });
    });
    await new Promise<void>((listening) => tcp.listen(0, "127.0.0.1", listening));
    onTestFinished(() => void tcp.close());
    const { port } = tcp.address() as { port: number };
    const options = { name: NAME, port: 7337, type: "A", url: [`127.0.0.1:${port}`], preferTcp: true } as const;
    expect(await dnsDiscovery(options).lookup()).toEqual(found);
  });

  it("a server that closes the connection during an answer has failed", async () => {
    const tcp = createServer((socket) => {
      socket.once("data", () => socket.end(Buffer.from([1, 0, 7])));
    });
    await new Promise<void>((listening) => tcp.listen(0, "127.0.0.1", listening));
    onTestFinished(() => void tcp.close());
    const { port } = tcp.address() as { port: number };
    const options = { name: NAME, port: 7337, type: "A", url: [`127.0.0.1:${port}`], preferTcp: true } as const;
    const error = {
      code: "UNAVAILABLE",
      message: expect.stringMatching(new RegExp(`${port} .*closed the connection`)),
    };
    await expect(dnsDiscovery(options).lookup()).rejects.toMatchObject(error);
  });

  it("no socket stays open after an answer, an error, a time-out or an abort", async () => {
    const opened = () =>
      process.getActiveResourcesInfo().filter((kind) => /UDP|TCPSocket|GetAddrInfo/.test(kind)).length;
    const server = await serving(({ name }) => {
      if (name === NAME) return [good, { ...good, afterMs: 50 }];
      return name === "silent.example" ? undefined : { rcode: SERVFAIL };
    });
    const before = opened();
    await lookup([server]);
    await lookup([server], { preferTcp: true });
    await lookup([server], { name: "broken.example" }).catch(() => {});
    for (const preferTcp of [false, true]) {
      const silent = { name: "silent.example", preferTcp, timeoutMs: 50, retransmitMs: 5 };
      await lookup([server, server], silent).catch(() => {});
      const discovery = dnsDiscovery({ ...silent, url: [server.address], timeoutMs: 3000 });
      const abort = new AbortController();
      const aborted = discovery.lookup({ signal: abort.signal });
      aborted.catch(() => {});
      await expect.poll(opened).toBeGreaterThan(before);
      abort.abort();
      await aborted.catch(() => {});
    }
    // The server closes its ends of the connections a moment later.
    await expect.poll(opened).toBeLessThanOrEqual(before);
  });
});

import { connect as connectTcp } from "node:net";
import { connect, createServer } from "node:tls";
import { inspect } from "node:util";
import type { ClusterSettings, ClusterSystem, TlsSettings } from "@rollcall/cluster";
import { ClusterSystem as System } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { describe, expect, it, onTestFinished } from "vitest";
import { TestAuthority } from "../../../packages/membership/test/support/certificates.ts";
import { allUp, startNode, startNodeThatKnows } from "./support/node.ts";
import { Files } from "./support/tls-files.ts";

const authority = await TestAuthority.create("the first authority");

/** Settings with a certificate of an authority that the node also trusts. */
async function withTls(change: Partial<TlsSettings> = {}, by = authority) {
  const tls = { ca: by.certificate, ...(await by.issue()), ...change };
  return (settings: ClusterSettings) => {
    settings.tls = tls;
  };
}

/** The codes of a node's attempts to reach others. */
const attempts = ({ cluster }: ClusterSystem) => cluster.explain().join.endpoints.map(({ lastCode }) => lastCode);
const refusals = ({ cluster }: ClusterSystem) =>
  cluster.explain().refusals.map(({ code, refusedBy, dialledBy }) => ({ code, refusedBy, dialledBy }));

it("three nodes with mutual TLS stay one cluster during a rolling change of authority and certificates", async () => {
  const next = await TestAuthority.create("the next authority");
  const all = [new Files(), new Files(), new Files()];
  const systems: ClusterSystem[] = [];
  const downed: string[] = [];
  for (const files of all) {
    files.trust(authority);
    files.show(await authority.issue());
    const contacts = systems.map(({ cluster }) => cluster.self.address);
    const system = await startNodeThatKnows(contacts, (settings) => {
      settings.tls = files.settings;
    });
    systems.push(system);
    void (async () => {
      for await (const event of system.cluster.events) {
        if (event.kind === "membership" && event.to === "down") downed.push(event.member.node.address);
      }
    })();
  }
  await allUp(systems);

  /** Changes the files of one node at a time, and waits until all connections use them. */
  const round = async (change: (files: Files) => void | Promise<void>) => {
    for (const [at, files] of all.entries()) {
      const { cluster } = systems[at] as ClusterSystem;
      const before = cluster.explain().tls?.reloads ?? 0;
      await change(files);
      await expect.poll(() => cluster.explain().tls).toMatchObject({ reloadError: undefined });
      await expect.poll(() => cluster.explain().tls?.reloads).toBeGreaterThan(before);
      await expect.poll(() => cluster.explain().tls?.connections.older).toBe(0);
      await expect.poll(() => systems.map((each) => each.cluster.explain().associations.open)).toEqual([2, 2, 2]);
      await allUp(systems);
    }
  };
  await round((files) => files.trust(authority, next));
  await round(async (files) => files.show(await next.issue()));
  await round((files) => files.trust(next));

  const explained = systems[0]?.cluster.explain().tls;
  expect(explained?.certificate.issuer).toBe("CN=the next authority");
  expect(explained?.authorities.map(({ subject }) => subject)).toEqual(["CN=the next authority"]);

  const contact = systems[0]?.cluster.self.address ?? "";
  const late = await startNodeThatKnows([contact], await withTls({}, next));
  await allUp([...systems, late]);
  const old = await startNodeThatKnows([contact], await withTls());
  await expect.poll(() => attempts(old)).toEqual(["TLS_UNTRUSTED"]);
  expect(downed).toEqual([]);
}, 120_000);

it("no call is lost while the connections of both nodes are replaced repeatedly", async () => {
  class Echo extends DistributedActor.with("same") {
    same(value: string): string {
      return value;
    }
  }
  const all = [new Files(), new Files()] as const;
  const renew = async () => {
    for (const files of all) files.show(await authority.issue());
  };
  for (const files of all) files.trust(authority);
  await renew();
  const first = await startNode((settings) => {
    settings.tls = all[0].settings;
  });
  const second = await startNodeThatKnows([first.cluster.self.address], (settings) => {
    settings.tls = all[1].settings;
  });
  await allUp([first, second]);

  let isOver = false;
  const call = async (echo: { same(value: string): Promise<string> }, at: number) => {
    const value = "x".repeat(10 ** (at % 5));
    while (!isOver) expect(await echo.same(value)).toBe(value);
  };
  const there = second.resolve(Echo, String(first.spawn(Echo)));
  const here = first.resolve(Echo, String(second.spawn(Echo)));
  const calls = Promise.all(Array.from({ length: 20 }, (_, at) => call(at < 10 ? there : here, at)));
  for (let times = 1; times <= 5; times++) {
    await renew();
    for (const { cluster } of [first, second]) {
      await expect.poll(() => cluster.explain().tls?.reloads).toBeGreaterThanOrEqual(times);
      await expect.poll(() => cluster.explain().tls?.connections).toEqual({ open: 1, older: 0 });
    }
  }
  isOver = true;
  await calls;
}, 120_000);

it("an unusable certificate file changes nothing: nodes still join, and explain() shows the error", async () => {
  const files = new Files();
  files.trust(authority);
  files.show(await authority.issue());
  const node = await startNode((settings) => {
    settings.tls = files.settings;
  });
  files.show({ ...(await authority.issue()), key: (await authority.issue()).key });
  await expect.poll(() => node.cluster.explain().tls?.reloadError?.code).toBe("TLS_KEY_MISMATCH");

  const other = await startNodeThatKnows([node.cluster.self.address], await withTls());
  await allUp([node, other]);
});

it("a node that answers refuses a certificate of another authority, and both nodes know why", async () => {
  const untrusted = await TestAuthority.create("an untrusted authority");
  const node = await startNode(await withTls());
  const trustsBoth = await withTls({ ca: [authority.certificate, untrusted.certificate] }, untrusted);
  const newNode = await startNodeThatKnows([node.cluster.self.address], trustsBoth);

  await expect.poll(() => attempts(newNode)).toEqual(["CERTIFICATE_REFUSED"]);
  await expect
    .poll(() => refusals(node))
    .toContainEqual({
      code: "CERTIFICATE_REFUSED",
      refusedBy: "us",
      dialledBy: "them",
    });
  expect(newNode.cluster.explain().refusals[0]?.reason).toContain("settings.tls.ca of the node that responds");
  const [failure] = node.cluster.explain().tls?.failures ?? [];
  expect(failure).toMatchObject({ address: "127.0.0.1", code: "TLS_UNTRUSTED" });
  expect(node.cluster.membership.size).toBe(1);
});

it("a node that dials refuses a peer with a certificate of another authority before it sends an offer", async () => {
  const untrusted = await TestAuthority.create("an untrusted authority");
  const node = await startNode(await withTls({ ca: [authority.certificate, untrusted.certificate] }));
  const newNode = await startNodeThatKnows([node.cluster.self.address], await withTls({}, untrusted));

  await expect.poll(() => attempts(newNode)).toEqual(["TLS_UNTRUSTED"]);
  await expect
    .poll(() => refusals(node))
    .toContainEqual({
      code: "CERTIFICATE_REFUSED",
      refusedBy: "them",
      dialledBy: "them",
    });
});

it.each<[string, TlsSettings["verifyPeer"]]>([
  ["a pattern", ["DNS:{host}"]],
  ["a function", ({ subject }, { host }) => subject === `CN=${host}` || "not one of our nodes"],
])("a node whose certificate is for another node is refused by %s, and both sides know why", async (_, verifyPeer) => {
  const node = await startNode(await withTls({ verifyPeer }));
  const liar = await startNodeThatKnows([node.cluster.self.address], await withTls());

  await expect.poll(() => attempts(liar)).toEqual(["CERTIFICATE_REFUSED"]);
  await expect
    .poll(() => refusals(node))
    .toContainEqual({
      code: "CERTIFICATE_REFUSED",
      refusedBy: "us",
      dialledBy: "them",
    });
  const honest = await authority.issue({
    commonName: "localhost",
    names: [
      { type: "dns", value: "localhost" },
      { type: "ip", value: "127.0.0.1" },
    ],
  });
  const welcome = await startNodeThatKnows([node.cluster.self.address], (settings) => {
    settings.node.host = "localhost";
    settings.tls = { ca: authority.certificate, ...honest };
  });
  await allUp([node, welcome]);
});

it("a secret over TLS prevents a man in the middle, even with a certificate that both sides trust", async () => {
  const secret = "a secret of the cluster";
  const both = async () => {
    const tls = await withTls();
    return (settings: ClusterSettings) => {
      tls(settings);
      settings.secret = secret;
    };
  };
  const node = await startNode(await both());
  const own = await authority.issue();
  const credentials = { ca: authority.certificate, cert: own.certificate, key: own.key };
  const between = createServer({ ...credentials, requestCert: true, minVersion: "TLSv1.3" }, (one) => {
    const other = connect({ host: "127.0.0.1", port: node.cluster.self.port, ...credentials });
    one.on("error", () => {}).on("close", () => other.destroy());
    other.on("error", () => {}).on("close", () => one.destroy());
    one.pipe(other).pipe(one);
  });
  await new Promise<void>((resolve) => between.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void between.close());
  const { port } = between.address() as { port: number };

  const lured = await startNodeThatKnows([`127.0.0.1:${port}`], await both());
  await expect.poll(() => attempts(lured)).toEqual(["UNAUTHENTICATED"]);
  const direct = await startNodeThatKnows([node.cluster.self.address], await both());
  await allUp([node, direct]);
});

it("a node without TLS and one with TLS never connect, and both name TLS as the reason", async () => {
  const node = await startNode(await withTls());
  const plain = await startNodeThatKnows([node.cluster.self.address]);
  await expect.poll(() => attempts(plain)).toEqual(["HANDSHAKE_FAILED"]);
  await expect.poll(() => node.cluster.explain().tls?.failures[0]?.code).toBe("TLS_PLAINTEXT");

  const other = await startNodeThatKnows([plain.cluster.self.address], await withTls());
  await expect.poll(() => attempts(other)).toEqual(["TLS_PLAINTEXT"]);
  await expect.poll(() => plain.cluster.explain().refusals[0]?.reason).toContain("settings.tls");
});

describe("external certificates", () => {
  it("of a service mesh, which name a workload instead of a host, form a cluster without other workloads", async () => {
    const workload = async (name: string) => {
      const names = [{ type: "url", value: `spiffe://shop.example/ns/shop/sa/${name}` }] as const;
      const verifyPeer = "URI:spiffe://shop.example/ns/shop/sa/orders";
      return withTls({ ...(await authority.issue({ commonName: "", names })), serverName: false, verifyPeer });
    };
    const first = await startNode(await workload("orders"));
    const second = await startNodeThatKnows([first.cluster.self.address], await workload("orders"));
    await allUp([first, second]);
    const other = await startNodeThatKnows([first.cluster.self.address], await workload("billing"));
    await expect.poll(() => attempts(other)).toEqual(["CERTIFICATE_REFUSED"]);
    expect(first.cluster.membership.size).toBe(2);
  });

  it("of a public authority, which are only for servers, form a cluster only with a secret", async () => {
    const servers = async (secret: string) => {
      const tls = await withTls({ ...(await authority.issue({ usages: ["serverAuth"] })), mutual: false });
      return (settings: ClusterSettings) => {
        tls(settings);
        settings.secret = secret;
      };
    };
    const first = await startNode(await servers("a secret of the cluster"));
    const second = await startNodeThatKnows([first.cluster.self.address], await servers("a secret of the cluster"));
    await allUp([first, second]);
    const untrusted = await startNodeThatKnows([first.cluster.self.address], await servers("a secret of another one"));
    await expect.poll(() => attempts(untrusted)).toEqual(["UNAUTHENTICATED"]);
  });
});

describe("the log", () => {
  /** The warnings of a node, as text. */
  async function startWarning(tls: Awaited<ReturnType<typeof withTls>>) {
    const warned: string[] = [];
    const node = await startNode((settings) => {
      tls(settings);
      const warn = (details: object, message: string) => warned.push(`${message} ${inspect(details)}`);
      settings.logger = { ...settings.logger, warn };
    });
    return { node, warned };
  }

  it.each([
    ["the answering node does not trust the other", "node that dials", false],
    ["the dialling node does not trust the other", "node that responds", true],
  ])("of both nodes warns, and that of the answering node only once, if %s", async (_, whose, isTrusted) => {
    const untrusted = await TestAuthority.create("an untrusted authority");
    const both = { ca: [authority.certificate, untrusted.certificate] };
    const there = await startWarning(await withTls(isTrusted ? both : {}));
    const here = await startWarning(await withTls(isTrusted ? {} : both, untrusted));
    for (let tries = 0; tries < 3; tries++) {
      await expect(here.node.cluster.join(there.node.cluster.self, { maxAttempts: 1 })).rejects.toThrow(whose);
    }
    await expect.poll(() => there.node.cluster.explain().rejections).toEqual({ CERTIFICATE_REFUSED: 3 });
    const warnings = [here, there].map(({ warned }) =>
      warned.filter((line) => line.includes(`certificate of the ${whose}`)),
    );
    expect(warnings[0]).not.toEqual([]);
    expect(warnings[1]).toHaveLength(1);
  });

  it("has no warning if a load balancer checks whether the port is open", async () => {
    const { node, warned } = await startWarning(await withTls());
    const probe = connectTcp({ host: "127.0.0.1", port: node.cluster.self.port });
    probe.on("connect", () => probe.end()).resume();
    await expect.poll(() => node.cluster.explain().tls?.failures).toHaveLength(1);
    expect([node.cluster.explain().rejections, warned]).toEqual([{}, []]);
  });
});

it("a peer that does not start TLS is counted, and disconnected after the handshake time-out", async () => {
  const tls = await withTls();
  const node = await startNode((settings) => {
    tls(settings);
    settings.association.maxHandshakes = 1;
    settings.association.handshakeTimeoutMs = 1_000;
  });
  const peers = Array.from({ length: 4 }, () => {
    const socket = connectTcp({ host: "127.0.0.1", port: node.cluster.self.port });
    onTestFinished(() => void socket.destroy());
    socket.on("error", () => {});
    return new Promise<void>((resolve) => socket.on("close", resolve).resume());
  });
  await Promise.all(peers);
  await expect.poll(() => node.cluster.explain().held.strangers).toBe(0);
  expect(node.cluster.explain().associations.refusedConnections).toBeGreaterThanOrEqual(1);
  const other = await startNodeThatKnows([node.cluster.self.address], await withTls());
  await allUp([node, other]);
});

it("a node whose certificate cannot be read does not start, and names the file", async () => {
  const tls = { ca: authority.certificate, ...(await authority.issue()), certificate: "/nowhere/node.pem" };
  const starting = System.start("orders", (settings) => {
    settings.node.port = 0;
    settings.tls = tls;
  });
  await expect(starting).rejects.toMatchObject({
    code: "TLS_FILE_UNREADABLE",
    message: expect.stringContaining("/nowhere/node.pem"),
  });
});

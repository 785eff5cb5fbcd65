import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClusterSettings, type ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { defineBackend } from "@rollcall/core/backend";
import { SimulatedCluster, SimulatedLeases, SimulatedRegistry } from "@rollcall/testkit";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { seeds } from "../../membership/test/support/seeds.js";

const KEY = "simulated/$access";
const OLD = "k3Jx9vQ2mW7pL5tZ8cR1nB6y";
const NEW = "Hq4Fd0sG2aE9uV7iO3wX5zM8";
const isUp = ({ cluster }: ClusterSystem) => cluster.situation.code === "UP";
const sizeOf = ({ cluster }: ClusterSystem) => cluster.membership.withStatus("up").length;

afterEach(() => void vi.unstubAllEnvs());

/** Nodes and databases on one network. */
function setUp(seed = 1) {
  const world = new SimulatedCluster({ seed });
  const { clock, random } = world;
  const warnings: string[] = [];
  const launch = (configure: (settings: ClusterSettings) => void, host?: string) =>
    world.start({
      ...(host && { host }),
      configure(settings) {
        settings.logger = {
          ...settings.logger,
          warn: (details, message) => void warnings.push(`${message} ${JSON.stringify(details)}`),
        };
        configure(settings);
      },
    });
  const database = () => {
    const leases = new SimulatedLeases({ clock, random });
    const registry = new SimulatedRegistry({ clock, random });
    const open = () => ({
      discovery: registry.discovery(),
      lease: leases.lease(clock, `10.0.0.${world.systems.length + 1}`),
      store: world.store.connect(clock),
    });
    const backend = defineBackend({ name: "simulated", open });
    const start = (more: Partial<ClusterSettings> = {}, host?: string) =>
      launch((settings) => Object.assign(settings, { backend }, more), host);
    const up = async (more?: Partial<ClusterSettings>, host?: string) => {
      const node = await start(more, host);
      await clock.settle(node.cluster.joined({ timeoutMs: 3_000 }));
      await clock.advance(1_000);
      return node;
    };
    const { values } = leases.store;
    const secret = (): string => JSON.parse(values.get(KEY)?.value ?? "").secrets[0];
    return { leases, registry, values, start, up, secret };
  };
  /** Whether a node without a backend gets in. */
  const admits = async (member: ClusterSystem, more: Partial<ClusterSettings> = {}) => {
    const stranger = await launch((settings) => Object.assign(settings, more));
    const [joined] = await clock.settle(
      Promise.allSettled([stranger.cluster.join(member.cluster.self.address, { maxAttempts: 1 })]),
    );
    await clock.settle(stranger.shutdown());
    return joined.status === "fulfilled";
  };
  return { world, clock, warnings, database, admits, ...database() };
}

describe("a backend with a store and no secret", () => {
  it.each(["UNAUTHENTICATED", "WRONG_TARGET"])(
    "survives an unsealed refusal %s that names a removed node",
    async (code) => {
      const { clock, up, world } = setUp();
      const [first, second] = [await up(), await up()];
      await clock.settle(second.shutdown());
      await clock.advance(5_000);
      const { host, id, port, system } = second.cluster.self;
      const by = { nodeId: id, lowest: { system, host, port, id }, members: 1 };
      const refusal = Buffer.from(JSON.stringify({ rollcall: "reject", code, reason: "none", by }));
      await world.network
        .transport("10.9.9.9")
        .listen({ host: "10.9.9.9", port }, (liar) => liar.handle({ onFrame: () => liar.send(refusal), onClose() {} }));
      await expect(clock.settle(first.cluster.join(`10.9.9.9:${port}`, { maxAttempts: 1 }))).rejects.toThrow(code);
      expect(isUp(first)).toBe(true);
    },
  );

  it("admits the nodes of its database and no other process, and shows its secret nowhere", async () => {
    const { admits, secret, up, values, warnings } = setUp();
    const [first, second] = [await up(), await up()];
    expect([sizeOf(first), warnings]).toEqual([2, []]);
    expect([await admits(first), await admits(second, { secret: OLD })]).toEqual([false, false]);
    expect(first.cluster.explain().protection).toMatchObject({ requires: ["generated secret"] });
    expect(JSON.stringify([first.cluster.explain(), values.get("simulated/$cluster")])).not.toContain(secret());
  });

  it("refuses a process with the id of a member that this node has never met, and that is not listed", async () => {
    const { clock, registry, start, up, world } = setUp();
    const [first, lost] = [await up(), await up()];
    const { host, id, port } = lost.cluster.self;
    world.powerOff(lost);
    registry.unlist({ host, port, id });
    const newcomer = await start();
    await clock.until(() => newcomer.cluster.membership.get(id) !== undefined, 3_000);

    // The first node has met the member, and is not deceived.
    world.network.partition([host], [first.cluster.self.host]);
    const impostor = await world.start({ host, nodeId: id });
    const joining = impostor.cluster.join(newcomer.cluster.self.address, { maxAttempts: 1 });
    await expect(clock.settle(joining)).rejects.toThrow("UNAUTHENTICATED");
  });

  it("admits no process that can only write the listing", async () => {
    const { clock, registry, up, world } = setUp();
    const member = await up();
    const writer = await world.start({
      configure: (settings) => void Object.assign(settings, { discovery: registry.discovery() }),
    });
    await clock.advance(30_000);
    expect([sizeOf(member), member.cluster.membership.get(writer.cluster.self.id)]).toEqual([1, undefined]);
  });

  it("stays open with settings.insecure, which rolling restarts can remove", async () => {
    const { admits, up } = setUp();
    const open = await up({ insecure: true });
    const closed = await up();
    expect([sizeOf(open), await admits(closed), await admits(open)]).toEqual([2, false, true]);
  });

  it("forms no second cluster beside listed nodes without the backend, and names the step that was left out", async () => {
    const { clock, registry, start, up, world } = setUp();
    const configure = (settings: ClusterSettings) =>
      void Object.assign(settings, { discovery: registry.discovery(), insecure: true });
    const [old] = [await world.start({ configure }), await world.start({ configure })];
    await clock.advance(10_000);
    const hasty = await start();
    await clock.advance(60_000);
    expect(hasty.cluster.situation.message).toContain("settings.insecure");
    expect([sizeOf(old), sizeOf(hasty)]).toEqual([2, 0]);
    await clock.settle(hasty.shutdown());
    expect(sizeOf(await up({ insecure: true }))).toBe(3);
  });

  it("forms its cluster beside a listed node of another system", async () => {
    const { clock, registry, start, world } = setUp();
    const { host, id, port } = (await world.start()).cluster.self;
    registry.list({ host, port, id, metadata: { system: "billing" } });
    const node = await start();
    await clock.advance(30_000);
    expect(isUp(node)).toBe(true);
  });

  it("has a new secret after all nodes have stopped, and refuses the earlier one", async () => {
    const { admits, clock, secret, up } = setUp();
    const first = await up();
    const earlier = secret();
    await clock.settle(first.shutdown());
    const next = await up();
    expect([await admits(next, { secret: earlier }), await admits(next, { secret: secret() })]).toEqual([false, true]);
  });

  it.for(seeds(3))(
    "forms one cluster of 20 nodes that start together, twice, without a warning (seed %i)",
    async (seed) => {
      const { clock, start, warnings, world } = setUp(seed);
      for (const gapMs of [0, 30]) {
        while (world.running.length < 20) await start().then(() => clock.advance(gapMs));
        await clock.advance(6_000);
        expect([world.running.map(sizeOf), warnings]).toEqual([Array(20).fill(20), []]);
        for (const node of world.running) await clock.settle(node.shutdown());
      }
    },
  );

  it.for(["vanished", "damaged", "restored"])("admits a new node after the access record is %s", async (how) => {
    const { clock, up, values } = setUp();
    await clock.settle((await up()).shutdown());
    const backup = values.get(KEY) ?? expect.fail();
    await clock.settle((await up()).shutdown());
    await up();
    await up();
    if (how === "vanished") values.delete(KEY);
    else values.set(KEY, how === "restored" ? backup : { ...backup, value: "{" });
    expect(sizeOf(await up())).toBe(3);
  });

  it("reads its database at most five times a second for strangers", async () => {
    const { clock, up, values, world } = setUp();
    const { address } = (await up()).cluster.self;
    const reads = vi.spyOn(values, "get");
    for (let count = 0; count < 100; count++, await clock.advance(50)) {
      const stranger = await world.start({ configure: (settings) => Object.assign(settings, { secret: OLD }) });
      void stranger.cluster.join(address, { maxAttempts: 1 }).catch(() => {});
    }
    expect(reads.mock.calls.filter(([key]) => key === KEY).length).toSatisfy(
      (count: number) => count > 10 && count <= 25,
    );
  });

  it("says why a node waits while the database is unavailable, and lets it join afterwards", async () => {
    const { clock, leases, start, up } = setUp();
    await up();
    leases.fail();
    const node = await start();
    await clock.advance(120_000);
    expect(node.cluster.situation.message).toMatch(/waits for its database.*unavailable/);
    leases.recover();
    await clock.advance(3_000);
    expect(sizeOf(node)).toBe(2);
  });
});

describe.for([
  ["a generated secret", {}],
  ["the same secret", { secret: OLD }],
  ["settings.insecure", { insecure: true }],
] as const)("nodes with %s", ([, more]) => {
  it.for(["another database", "a copy of the database"])("never join a node of %s", async (kind) => {
    const { clock, database, up, values } = setUp();
    const production = await up(more);
    const other = database();
    if (kind !== "another database") for (const [key, value] of values) other.values.set(key, value);
    const staging = await other.start(more);
    const joins = [
      staging.cluster.join(production.cluster.self.address),
      production.cluster.join(staging.cluster.self.address),
    ];
    void Promise.allSettled(joins);
    await clock.advance(70_000);
    for (const { cluster } of [production, staging]) {
      expect([...cluster.membership].map(({ status }) => status)).toEqual(["up"]);
      expect(JSON.stringify(cluster.explain().refusals)).toContain("the same settings.backend");
    }
  });
});

describe("a node on a copy of the database", () => {
  it("does not join the original if the copy is made while the node runs", async () => {
    const { clock, database, up, values } = setUp();
    const copy = database();
    const [production, staging] = [await up(), await copy.up()];
    for (const [key, value] of values) copy.values.set(key, value);
    await expect(
      clock.settle(staging.cluster.join(production.cluster.self.address, { maxAttempts: 1 })),
    ).rejects.toThrow("WRONG_CLUSTER");
  });
});

it.for([1, 3])("a rollout replaces %i nodes that have lost their database, in one cluster", async (size) => {
  const { clock, leases, start, up, world } = setUp();
  while (world.running.length < size) await up();
  const old = world.running;
  leases.cutOff(old.map(({ cluster }) => cluster.self.host));
  await clock.advance(60_000);
  for (const node of old) {
    const next = await start();
    await clock.settle(next.cluster.joined({ timeoutMs: 25_000 }));
    expect(sizeOf(next)).toBe(size + 1);
    await clock.settle(node.shutdown());
    await clock.advance(2_000);
  }
  expect(world.running.map(sizeOf)).toEqual(Array(size).fill(size));
});

it("a process without a secret forms a cluster while none runs, because it has the credentials of the database", async () => {
  const { clock, up } = setUp();
  await clock.settle((await up({ secret: OLD })).shutdown());
  expect(isUp(await up())).toBe(true);
});

it("a client says that the servers have another secret", async () => {
  const { clock, start, up } = setUp();
  await up({ secret: OLD });
  const client = await start({ client: true, secret: NEW });
  await clock.advance(2_000);
  expect(client.cluster.situation.message).toContain("no secret in common");
});

describe("a process that the cluster has refused", () => {
  it.for(["leaves", "crashes"])(
    "does not take its place, and ends with another one when the cluster %s",
    async (how) => {
      const { clock, start, up, warnings, world } = setUp();
      const staging = await up({ secret: OLD });
      const laptops = [await start(), await start()];
      await clock.advance(120_000);
      expect(laptops.map(({ cluster }) => cluster.situation.message)).toContainEqual(
        expect.stringContaining("the cluster of 10.0.0.1:7337 has refused this process"),
      );
      if (how === "leaves") await clock.settle(staging.shutdown());
      else world.powerOff(staging);
      const ends = Promise.all(laptops.map(({ terminated }) => terminated));
      expect(await clock.settle(ends, how === "leaves" ? 3_000 : 20_000)).toEqual([
        { reason: "downed" },
        { reason: "downed" },
      ]);
      expect(warnings).toContainEqual(expect.stringContaining("the cluster that has refused this process has gone"));
    },
  );

  it("stays while the cluster is rolled", async () => {
    const { clock, start, up } = setUp();
    const old = [await up({ secret: OLD }), await up({ secret: OLD })];
    const laptop = await start();
    for (const node of old) {
      await clock.advance(5_000);
      await up({ secret: OLD });
      await clock.settle(node.shutdown());
    }
    await clock.advance(30_000);
    expect(laptop.cluster.situation.message).toContain("has refused this process");
  });

  it.for(seeds(5))(
    "is restarted with a new secret, and is up 3 s after the old cluster has left (seed %i)",
    async (seed) => {
      const { clock, start, up } = setUp(seed);
      const old = await up({ secret: OLD });
      const refused = await start({ secret: NEW });
      await clock.advance(15_000 + 1_300 * seed);
      await clock.settle(old.shutdown());
      const restarted = refused.terminated.then(async () => (await start({ secret: NEW })).cluster.joined());
      await expect(clock.settle(restarted, 3_000)).resolves.toBeDefined();
    },
  );

  it.for([0, 1_000])("forms the next cluster if the last one stops within %i ms", async (ms) => {
    const { clock, start, up } = setUp();
    const old = await up({ secret: OLD });
    const next = await start({ secret: NEW });
    await clock.advance(ms);
    await clock.settle(old.shutdown());
    await clock.advance(10_000);
    expect(isUp(next)).toBe(true);
  });

  it.for(["the record", "leases"])(
    "forms no second cluster right after the holder has left, if %s decide",
    async (by) => {
      for (const seed of seeds(8)) {
        const { clock, start, up } = setUp(seed);
        const more = by === "leases" ? { downing: leaseMajority() } : {};
        const [oldest] = [await up(more), await up(more), await up(more)];
        await clock.settle(oldest.shutdown());
        const restarted = await start({ ...more, secret: NEW });
        await clock.advance(30_000);
        expect([seed, isUp(restarted)]).toEqual([seed, false]);
      }
    },
  );
});

it("a refusal by another program at the address of a crashed node does not end a new process", async () => {
  const { clock, database, start, up, world } = setUp();
  const crashed = await up();
  world.kill(crashed);
  await database().up({}, crashed.cluster.self.host);
  const next = await start();
  await clock.advance(12_000);
  expect([isUp(next), sizeOf(next)]).toEqual([true, 1]);
});

describe("ROLLCALL_SECRET", () => {
  it.for([
    `${OLD},${NEW}`,
    `${OLD}\n`,
    `\uFEFF${OLD}\r\n`,
    ` ${OLD} , ${NEW},`,
    `"${OLD}"`,
    `"${OLD},${NEW}"`,
    `'${OLD}','${NEW}'`,
    `${OLD}\n${NEW}\n`,
  ])("with the value %j joins nodes with the first secret, and nodes that take it verbatim", async (value) => {
    for (const secret of [OLD, Buffer.from(value)]) {
      const { admits, up, warnings } = setUp();
      await up({ secret });
      vi.stubEnv("ROLLCALL_SECRET", value);
      const node = await up();
      expect([sizeOf(node), warnings]).toEqual([2, []]);
      expect([await admits(node, { secret }), await admits(node, { secret: NEW })]).toEqual([
        true,
        value.includes(NEW),
      ]);
    }
  });

  it("is one secret if a comma leaves a part that is too short", async () => {
    const { admits, up } = setUp();
    vi.stubEnv("ROLLCALL_SECRET", `${OLD},x`);
    const node = await up();
    expect([await admits(node, { secret: OLD }), await admits(node, { secret: `${OLD},x` })]).toEqual([false, true]);
  });

  it("can be in the file that ROLLCALL_SECRET_FILE names, which has to exist", async () => {
    const { admits, start, up } = setUp();
    const folder = mkdtempSync(join(tmpdir(), "rollcall-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    vi.stubEnv("ROLLCALL_SECRET_FILE", join(folder, "secret"));
    await expect(start()).rejects.toThrow(/^ROLLCALL_SECRET_FILE .* cannot be read/);
    writeFileSync(join(folder, "secret"), `${OLD}\r\n${NEW}\r\n`);
    expect(await admits(await up(), { secret: NEW })).toBe(true);
  });

  it.for([
    `\${ROLLCALL_SECRET}`,
    "$ROLLCALL_SECRET",
    "$(openssl rand -base64 32)",
    "{{ .Values.secret }}",
    "%ROLLCALL_SECRET%",
  ])("is refused if it is %s", async (value) => {
    vi.stubEnv("ROLLCALL_SECRET", value);
    await expect(setUp().up()).rejects.toMatchObject({
      code: "INSECURE",
      message: expect.stringContaining("is a placeholder"),
    });
  });

  it("can list a placeholder beside its successor, which is reported until the placeholder is removed", async () => {
    const { up, warnings } = setUp();
    vi.stubEnv("ROLLCALL_SECRET", `\${ROLLCALL_SECRET},${NEW}`);
    const { cluster } = await up();
    expect([cluster.explain().protection?.hasPlaceholder, warnings]).toEqual([
      true,
      [expect.stringContaining("placeholder")],
    ]);
    vi.stubEnv("ROLLCALL_SECRET", NEW);
    await up();
    expect(cluster.membership.size).toBe(2);
  });

  it("replaces the generated secret and back with ROLLCALL_TRANSITION, while the cluster stays closed", async () => {
    const { admits, clock, up, world } = setUp();
    await up();
    await up();
    for (const [secret, transition] of [
      [NEW, "secret"],
      [NEW, ""],
      [NEW, "secret"],
      ["", ""],
    ]) {
      vi.stubEnv("ROLLCALL_SECRET", secret).stubEnv("ROLLCALL_TRANSITION", transition);
      for (const node of world.running) {
        await clock.settle(node.shutdown());
        const next = await up();
        expect([sizeOf(next), next.cluster.explain().rejections, await admits(next)]).toEqual([2, {}, false]);
      }
    }
  });
});

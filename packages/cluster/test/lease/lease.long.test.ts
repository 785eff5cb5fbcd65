import { ClusterSystem, isClusterError, lease } from "@rollcall/cluster";
import { inMemoryLease } from "@rollcall/core/lease";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";

const codeOf = (error: unknown) => (isClusterError(error) ? error.code : error);

describe("lease()", () => {
  it("one node at a time gets a name, and the next one when it is released", async () => {
    await using world = new Simulation({ leases: true });
    const [a, b] = await world.form(2);
    const first = await world.clock.settle(lease(a, "billing"));
    expect(first.key).toBe("simulated/billing");
    const waiting = lease(b, "billing");
    await world.clock.advance(60_000);
    expect(b.cluster.explain().leases?.[0]?.keys).toEqual([{ key: "simulated/billing", state: "asking" }]);
    expect(first.lost.aborted).toBe(false);
    await world.clock.settle(first.release());
    const second = await world.clock.settle(waiting);
    expect(second.token).toBeGreaterThan(first.token);
    expect(a.cluster.explain().leases?.[0]?.keys).toEqual([]);
  });

  it("two parts of one program exclude each other", async () => {
    await using world = new Simulation({ leases: true });
    const node = await world.start();
    const first = await world.clock.settle(lease(node, "billing"));
    let isHeld = false;
    const second = lease(node, "billing").then(() => {
      isHeld = true;
    });
    await world.clock.advance(30_000);
    expect(isHeld).toBe(false);
    await world.clock.settle(first.release());
    await world.clock.settle(second);
  });

  it("a node that leaves aborts the work, and then releases the name", async () => {
    await using world = new Simulation({ leases: true });
    const [a, b] = await world.form(2);
    const held = await world.clock.settle(lease(a, "billing"));
    const waiting = lease(b, "billing");
    const waitsInVain = lease(a, "billing").catch(codeOf);
    const left = a.shutdown();
    expect(held.lost.aborted).toBe(true);
    expect(codeOf(held.lost.reason)).toBe("SHUT_DOWN");
    expect(await waitsInVain).toBe("SHUT_DOWN");
    await world.clock.settle(left);
    const from = world.clock.now();
    await world.clock.settle(waiting);
    expect(world.clock.now() - from).toBeLessThan(1_000);
    await expect(lease(a, "billing").catch(codeOf)).resolves.toBe("SHUT_DOWN");
  });

  it.each([
    { workMs: 2_500, heldMs: 2_500, warnings: 0 },
    { workMs: 60_000, heldMs: 3_000, warnings: 1 },
  ])("a leaving node keeps the name $heldMs ms for work of $workMs ms", async ({ workMs, heldMs, warnings }) => {
    const lines: string[] = [];
    await using world = new Simulation({
      leases: true,
      configure: (settings) => {
        settings.logger = { ...settings.logger, warn: (_, line) => lines.push(line) };
      },
    });
    const [a] = await world.form(2);
    const held = await world.clock.settle(lease(a, "billing"));
    const from = world.clock.now();
    const work = world.clock.schedule(workMs, () => void held.release());
    const left = a.shutdown();
    await world.clock.advance(heldMs - 1);
    expect(world.leases.store.ownerOf(held.key)).toBe(held.owner);
    await world.clock.settle(left);
    work.cancel();
    expect(world.leases.store.ownerOf(held.key)).toBeUndefined();
    expect(world.clock.now() - from).toBeLessThan(heldMs + 200);
    expect(lines).toHaveLength(warnings);
  });

  it("throwIfAborted is exact before any timer has run, and a lost lease is not listed as held", async () => {
    await using world = new Simulation({ leases: true });
    const node = await world.start();
    const held = await world.clock.settle(lease(node, "billing"));
    world.pause(node, 20_000);
    await world.clock.advance(13_000);
    expect(() => held.lost.throwIfAborted()).toThrow(/was not renewed in time/);
    expect(node.cluster.explain().leases?.[0]?.keys).toEqual([]);
    await world.clock.advance(10_000);
  });

  it("an error that waiting does not mend reaches the caller", async () => {
    await using world = new Simulation();
    const registry = inMemoryLease({ clock: world.clock });
    const node = await world.start({ configure: (settings) => void Object.assign(settings, { lease: registry }) });
    await world.clock.settle(registry[Symbol.asyncDispose]());
    await expect(world.clock.settle(lease(node, "billing"))).rejects.toMatchObject({ code: "DISPOSED" });
  });

  it("many names are asked for a few at a time, and an outage is logged once for all", async () => {
    await using world = new Simulation();
    const registry = world.leases.lease(world.clock);
    const lines: string[] = [];
    let [inFlight, most] = [0, 0];
    const acquire: typeof registry.acquire = (key, request) => {
      most = Math.max(most, ++inFlight);
      return registry.acquire(key, request).finally(() => inFlight--);
    };
    const node = await world.start({
      configure: (settings) => {
        settings.lease = { name: "counted", ttlMs: registry.ttlMs, acquire };
        settings.logger = { ...settings.logger, warn: (_, line) => lines.push(line) };
        settings.leadership.minimumMembers = 1;
      },
    });
    world.leases.fail();
    const all = Promise.all(Array.from({ length: 200 }, (_, at) => lease(node, `tenant ${at}`)));
    await world.clock.advance(1_000);
    world.leases.recover();
    expect(await world.clock.settle(all)).toHaveLength(200);
    expect([most, lines]).toEqual([64, ["a registry did not give a lease"]]);
  });

  it("the work ends before another node can get the name of a node that does not reach the registry", async () => {
    await using world = new Simulation({ leases: true });
    const [a, b] = await world.form(2);
    const held = await world.clock.settle(lease(a, "billing"));
    world.leases.cutOff([a.cluster.self.host]);
    let wasAborted: boolean | undefined;
    const next = lease(b, "billing").then(() => {
      wasAborted = held.lost.aborted;
    });
    await world.clock.advance(30_000);
    expect(wasAborted).toBe(true);
    world.leases.recover();
    await world.clock.settle(next);
  });

  it("a registry that is away is logged once", async () => {
    await using world = new Simulation({ leases: true });
    const lines: string[] = [];
    const quiet = () => {};
    const logger = { debug: quiet, info: quiet, error: quiet, warn: (_: object, line: string) => lines.push(line) };
    const node = await world.start({ configure: (settings) => void Object.assign(settings, { logger }) });
    world.leases.cutOff([node.cluster.self.host]);
    const waiting = lease(node, "billing");
    await world.clock.advance(120_000);
    expect(lines.filter((line) => line === "a registry did not give a lease")).toHaveLength(1);
    world.leases.recover();
    await world.clock.settle(waiting);
  });

  it("waiting ends with the caller's signal, and outlasts a registry that is away", async () => {
    await using world = new Simulation({ leases: true });
    const node = await world.start();
    world.leases.fail();
    const giveUp = new AbortController();
    const given = lease(node, "billing", { signal: giveUp.signal }).catch(codeOf);
    const patient = lease(node, "payroll");
    await world.clock.advance(600_000);
    giveUp.abort("enough");
    expect(await given).toBe("enough");
    world.leases.recover();
    expect((await world.clock.settle(patient)).token).toBeGreaterThan(0);
  });

  it.each(["", "$majority", "x".repeat(201), 7, "😀".slice(0, 1)])(
    "a name that is not valid is refused: %j",
    async (name) => {
      await using world = new Simulation({ leases: true });
      const node = await world.start();
      await expect(lease(node, name as string).catch(codeOf)).resolves.toBe("INVALID_SETTING");
    },
  );

  it("arguments of the wrong kind are refused with what is expected", async () => {
    await using world = new Simulation();
    const system = await world.start();
    const options = { withinMs: 3 } as never;
    await expect(lease(system, "billing", options)).rejects.toThrow(/object with withinMs; .* AbortSignal as signal/);
    await expect(lease(Promise.resolve(system) as never, "billing")).rejects.toThrow(/await ClusterSystem.start/);
  });

  it("without settings.lease, it fails with NO_LEASE", async () => {
    await using world = new Simulation();
    await expect(lease(await world.start(), "billing").catch(codeOf)).resolves.toBe("NO_LEASE");
  });
});

describe("the check of a registry", () => {
  it("missing rights show in explain() from the start, and that they were granted soon afterwards", async () => {
    const lines: string[] = [];
    await using world = new Simulation({ leases: true });
    world.leases.fail();
    const node = await world.start({
      configure: (settings) => {
        settings.logger = { ...settings.logger, warn: (_, line) => lines.push(line) };
      },
    });
    expect(node.cluster.explain().leases).toEqual([{ name: "simulated", check: "pending", keys: [] }]);
    await world.clock.advance(200_000);
    const [failed] = node.cluster.explain().leases ?? [];
    expect(failed).toMatchObject({ check: "failed", problem: "simulated: the registry is unavailable." });
    // Once, although there were several checks.
    expect(lines.filter((line) => /would not give/.test(line))).toHaveLength(1);
    world.leases.recover();
    await world.clock.advance(6_000);
    expect(node.cluster.explain().leases?.[0]).toMatchObject({ check: "passed", problem: undefined });
  });
});

describe("settings of leases", () => {
  const start = (configure: Parameters<typeof ClusterSystem.start>[1]) =>
    ClusterSystem.start("orders", configure).then(
      () => "started",
      (error) => error.message,
    );

  it("a value that is no lease, and a missing one, are refused with the name of the setting", async () => {
    const message = await start((settings) => {
      settings.lease = {} as never;
    });
    expect(message).toMatch(/^settings\.lease is an object with nothing; it has to be a Lease, such as etcdLease/);
    const missing = await start((settings) => {
      settings.formation.lease = true;
    });
    expect(missing).toMatch(/^settings\.lease is undefined; .* because settings\.formation\.lease uses it/);
    const odd = await start((settings) => {
      settings.formation.lease = false as never;
      settings.lease = inMemoryLease();
    });
    expect(odd).toMatch(/^settings\.formation\.lease is false/);
  });
});

import { VirtualClock } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import { inMemoryDiscovery } from "../../src/index.js";
import { type Balancer, balancer } from "../../src/traffic/index.js";

const KEYS = Array.from({ length: 1_000 }, (_, index) => `user-${index}`);

function clientOf(size: number, weightOf = (_: number) => 1) {
  const instances = Array.from({ length: size }, (_, at) => ({
    host: `10.0.0.${at}`,
    port: 80,
    metadata: { weight: String(weightOf(at)) },
  }));
  const service = balancer(inMemoryDiscovery(instances), { clock: new VirtualClock(), report() {} });
  onTestFinished(() => service[Symbol.dispose]());
  return service;
}

const ownersIn = (service: Balancer) =>
  Promise.all(KEYS.map((key) => service.call(({ host }) => Number(host.at(-1)), { key })));

it("clients of all releases give a key to the same instance", async () => {
  expect((await ownersIn(clientOf(10))).slice(0, 20).join("")).toBe("79402065836722496180");
  expect((await ownersIn(clientOf(10, (at) => at + 1))).slice(0, 20).join("")).toBe("79692465886778496580");
});

it("keys move only to an instance that comes", async () => {
  const [before, after] = await Promise.all([ownersIn(clientOf(4)), ownersIn(clientOf(5))]);
  expect(new Set(after.filter((owner, at) => owner !== before[at]))).toEqual(new Set([4]));
});

it("only the keys of an ejected instance move", async () => {
  const service = clientOf(4);
  const before = await ownersIn(service);
  for (let call = 0; call < 3; call++) (await service.pick({ key: KEYS[before.indexOf(2)] })).failed();
  const after = await ownersIn(service);
  expect(after.map((owner, at) => owner !== before[at])).toEqual(before.map((owner) => owner === 2));
});

it("a repeated call tries the instances in the order of its key, in each round", async () => {
  const secondOwners = await ownersIn(clientOf(3));
  const owners = await ownersIn(clientOf(4));
  const keysOfLast = KEYS.filter((_, at) => owners[at] === 3);
  for (const key of keysOfLast.slice(0, 10)) {
    const tried: number[] = [];
    const failing = ({ host }: { host: string }) => {
      tried.push(Number(host.at(-1)));
      throw new Error("503");
    };
    await expect(clientOf(4).call(failing, { key, attempts: 6 })).rejects.toThrow("503");
    const order = [3, secondOwners[KEYS.indexOf(key)]];
    expect([tried.slice(0, 2), tried.slice(4)]).toEqual([order, order]);
  }
});

it("pick refuses an unknown option, and a key that is an object", async () => {
  for (const options of [{ affinity: "a" }, { key: {} }]) {
    await expect(clientOf(1).pick(options as never)).rejects.toMatchObject({ code: "INVALID_OPTION" });
  }
});

it("explain counts the calls, failures, repetitions and ejections of each instance", async () => {
  const service = clientOf(2);
  const key = KEYS[(await ownersIn(clientOf(2))).indexOf(0)];
  const failsOnFirst = ({ host }: { host: string }) => (host.endsWith("0") ? Promise.reject(new Error("503")) : "ok");
  await service.call(failsOnFirst, { key, attempts: 2 });
  for (const _ of [1, 2]) await service.call(failsOnFirst, { key }).catch(() => {});
  expect(service.explain().map(({ totals }) => totals)).toEqual([
    { calls: 3, failures: 3, repetitions: 1, ejections: 1, throttles: 0 },
    { calls: 1, failures: 0, repetitions: 0, ejections: 0, throttles: 0 },
  ]);
});

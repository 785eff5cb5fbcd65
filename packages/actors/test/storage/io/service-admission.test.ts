import { quietLogger } from "@rollcall/cluster";
import type { Store } from "@rollcall/core/store";
import { SimulatedStore, VirtualClock } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { ServiceAdmission } from "../../../src/storage/io/identity/service-admission.js";
import { formatService, parseService, serviceRecordOf } from "../../../src/storage/io/identity/service-record.js";

const RECORD = serviceRecordOf("shop");

/** A node of `orders`, on a database on which `billing` has run, too. */
function contended() {
  const clock = new VirtualClock();
  const database = new SimulatedStore({ clock });
  const direct = database.connect();
  const store = {
    ...direct,
    claim: vi.fn<Store["claim"]>(direct.claim),
    commit: vi.fn<Store["commit"]>(direct.commit),
  };
  const read = vi.fn(async (_service: string): Promise<object | undefined> => ({}));
  const leaseOf = (service: string) =>
    ({ values: { read: () => read(service) }, async [Symbol.asyncDispose]() {} }) as never;
  const admission = new ServiceAdmission({
    store,
    shared: { service: "orders", separatedBy: "another database", leaseOf },
    node: { clock, logger: quietLogger, random: () => 0.5, self: { system: "shop" } as never },
    signal: new AbortController().signal,
  });
  const plant = async (state: string) => {
    const [record] = await direct.claim([RECORD]);
    await direct.commit([{ ...RECORD, version: record?.version ?? 0, state, alarms: [], shard: 0 }]);
  };
  return {
    admission,
    clock,
    direct,
    owner: () => parseService(database.read(RECORD)?.state)?.service,
    plant,
    read,
    store,
  };
}

it.each(["claim", "commit"] as const)(
  "a service is refused if another one takes the store before its %s",
  async (step) => {
    const { admission, clock, direct, owner, plant, store } = contended();
    const overtake = () => plant(formatService("billing"));
    if (step === "claim") store.claim.mockImplementationOnce((ids) => overtake().then(() => direct.claim(ids)));
    else store.commit.mockImplementationOnce((writes) => overtake().then(() => direct.commit(writes)));
    await expect(clock.settle(admission.admit())).rejects.toThrow('belong to the service "billing"');
    expect([admission.isAdmitted, owner()]).toEqual([false, "billing"]);
  },
);

it("a service whose every commit is fenced gives up, and is admitted when the contention ends", async () => {
  const { admission, clock, direct, owner, store } = contended();
  store.commit.mockImplementation((writes) => direct.claim([RECORD]).then(() => direct.commit(writes)));
  const message = expect.stringContaining("fences each commit");
  await expect(clock.settle(admission.admit())).rejects.toMatchObject({ code: "UNAVAILABLE", message });
  expect(admission.isAdmitted).toBe(false);
  store.commit.mockImplementation(direct.commit);
  await clock.settle(admission.admit());
  expect([admission.isAdmitted, owner()]).toEqual([true, "orders"]);
});

it("a service takes the records only when its access record shows other services that it has run", async () => {
  const { admission, clock, owner, read } = contended();
  read.mockResolvedValue(undefined);
  const admitted = admission.admit();
  await clock.advance(1_000);
  expect(owner()).toBeUndefined();
  read.mockResolvedValue({});
  await clock.settle(admitted);
  expect(owner()).toBe("orders");
});

it("a service does not take the records from a renamed one that has not started yet", async () => {
  const { admission, clock, plant, read } = contended();
  read.mockImplementation(async (service) => (service === "checkout" ? undefined : {}));
  await clock.settle(plant(JSON.stringify({ format: 1, service: "checkout", former: ["billing"] })));
  await expect(clock.settle(admission.admit())).rejects.toThrow('belong to the service "checkout"');
});

it("a damaged record of the service is replaced", async () => {
  const { admission, clock, owner, plant } = contended();
  await clock.settle(plant('{"service":"bill'));
  await clock.settle(admission.admit());
  expect(owner()).toBe("orders");
});

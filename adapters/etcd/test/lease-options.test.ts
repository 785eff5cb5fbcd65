import { describe, expect, it } from "vitest";
import { type EtcdLeaseOptions, etcdLease } from "../src/index.js";
import { checkLeaseOptions, ETCD_LEASE_DEFAULTS } from "../src/options.js";

const invalid = (message: RegExp) =>
  expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringMatching(message) });

describe("options of etcdLease", () => {
  it("omitted options have their defaults, and keys are apart from those of the discovery", () => {
    const { ttlMs, timeoutMs } = ETCD_LEASE_DEFAULTS;
    const checked = checkLeaseOptions({ service: "orders" });
    expect(checked).toMatchObject({ folder: "rollcall/orders.leases/", ttlMs, timeoutMs });
    expect(etcdLease({ service: "orders" })).toMatchObject({ name: "etcd(orders)", ttlMs });
  });

  it.each<[object, RegExp]>([
    [{ service: "a/b" }, /etcdLease: service must be/],
    [{ ttlMs: 4_000 }, /etcdLease: ttlMs must be/],
    [{ ttlMs: 5_500 }, /etcdLease: ttlMs must be whole seconds/],
    [{ progressMs: 1_000 }, /etcdLease has no option progressMs/],
    [{ url: "http://a", client: {} }, /etcdLease: url must be left out with client/],
  ])("%j is rejected with the name of the option", (options, message) => {
    expect(() => etcdLease({ service: "orders", ...options } as EtcdLeaseOptions)).toThrow(invalid(message));
  });
});

import { describe, expect, it } from "vitest";
import { type ConsulLeaseOptions, consulLease } from "../src/index.js";
import { CONSUL_LEASE_DEFAULTS } from "../src/options.js";

const URL = "http://127.0.0.1:8500";
const invalid = (message: RegExp) =>
  expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringMatching(message) });

describe("options of consulLease", () => {
  it("omitted options have their defaults", async () => {
    await using lease = consulLease({ service: "orders", url: URL });
    expect(lease).toMatchObject({ name: "consul(orders)", ttlMs: CONSUL_LEASE_DEFAULTS.ttlMs });
  });

  it.each<[object, RegExp]>([
    [{ service: "" }, /consulLease: service must be/],
    [{ ttlMs: 9_000 }, /consulLease: ttlMs must be/],
    [{ ttlMs: 61_000 }, /consulLease: ttlMs must be/],
    [{ prefix: "a/" }, /consulLease: prefix must be a string that does not end with a slash/],
    [{ register: "catalog" }, /consulLease has no option register/],
    [{ client: {}, url: undefined }, /consulLease: client must be a client of the package consul/],
    [{ client: {} }, /consulLease: url must be left out with client/],
  ])("%j is rejected with the name of the option", (options, message) => {
    expect(() => consulLease({ service: "orders", url: URL, ...options } as ConsulLeaseOptions)).toThrow(
      invalid(message),
    );
  });
});

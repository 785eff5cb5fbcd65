import Consul from "consul";
import { expect, it } from "vitest";
import { consulDiscovery, consulLease } from "../src/index.js";

const clientWith = (defaults: object) => ({ service: "orders", client: new Consul({ defaults } as object) });

// lib/utils.js of the package consul adds `dc` and `partition` in `options`, which `_get` and `_put` do not call.
it.for(["partition", "dc"])("a client with defaults.%s is refused wherever that would not apply", (field) => {
  const options = clientWith({ [field]: "staging" });
  const refusal = new RegExp(`client must be without defaults.${field}, .*To keep the present data, pass a client`);
  expect(() => consulLease(options)).toThrow(refusal);
  expect(() => consulDiscovery({ ...options, register: "catalog" })).toThrow(refusal);
  expect(() => consulDiscovery({ ...options, peer: "west" })).toThrow(refusal);
  expect(() => consulDiscovery(options)).not.toThrow();
});

it("a client with defaults.partition is accepted beside the option partition", () => {
  expect(() => consulLease({ ...clientWith({ partition: "staging" }), partition: "staging" })).not.toThrow();
});

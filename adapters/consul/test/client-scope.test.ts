import Consul from "consul";
import { expect, it, vi } from "vitest";
import { consulLease } from "../src/index.js";

// lib/utils.js of the package consul adds `dc` and `partition` in `options`, which `_get` and `_put` do not call.
it.for([
  [{ partition: "staging" }, {}, 1],
  [{ partition: "staging" }, { partition: "staging" }, 0],
  [{ dc: "east" }, {}, 1],
] as const)(
  "a lease with a client of the defaults %j and the options %j warns %i times",
  async ([defaults, more, times]) => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    await consulLease({ service: "orders", client: new Consul({ defaults } as object), ...more })[
      Symbol.asyncDispose
    ]();
    expect(warn).toHaveBeenCalledTimes(times);
  },
);

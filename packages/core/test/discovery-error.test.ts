import { describe, expect, it } from "vitest";
import { toDiscoveryError } from "../src/adapter/index.js";
import { DISCOVERY_ERROR_CODES, DiscoveryError, type DiscoveryErrorCode, isDiscoveryError } from "../src/index.js";

describe("DiscoveryError", () => {
  it("the error has its code, its adapter, its cause and whether it is retryable", () => {
    const cause = new Error("ECONNREFUSED");
    const error = new DiscoveryError("UNAVAILABLE", "etcd(orders): no server answers", {
      adapter: "etcd(orders)",
      cause,
    });
    expect(error).toBeInstanceOf(Error);
    expect(error).toMatchObject({
      name: "DiscoveryError",
      code: "UNAVAILABLE",
      adapter: "etcd(orders)",
      retryable: true,
      cause,
      message: "etcd(orders): no server answers",
    });
    expect(String(error)).toBe("DiscoveryError: etcd(orders): no server answers");
    expect("cause" in new DiscoveryError("ENDED", "x")).toBe(false);
  });

  it.each(Object.entries(DISCOVERY_ERROR_CODES))(
    "by default, the error %s has the value %s for `retryable`",
    (code, retryable) => {
      expect(new DiscoveryError(code as DiscoveryErrorCode, "x").retryable).toBe(retryable);
      expect(new DiscoveryError(code as DiscoveryErrorCode, "x", { retryable: !retryable }).retryable).toBe(!retryable);
    },
  );

  it("isDiscoveryError recognises errors of another copy of the package, and no other values", () => {
    class OtherCopy extends Error {
      get [Symbol.for("@rollcall/core.DiscoveryError")]() {
        return true;
      }
    }
    expect([new DiscoveryError("ENDED", "x"), new OtherCopy()].map(isDiscoveryError)).toEqual([true, true]);
    expect([new Error("x"), null, undefined, "x", { code: "ENDED" }].map(isDiscoveryError)).toEqual(
      Array(5).fill(false),
    );
  });
});

describe("toDiscoveryError", () => {
  it("a DiscoveryError is returned unchanged, and other values are wrapped as UNAVAILABLE", () => {
    const own = new DiscoveryError("FORBIDDEN", "x");
    expect(toDiscoveryError(own, "etcd")).toBe(own);
    for (const thrown of [new Error("lost"), "lost"]) {
      expect(toDiscoveryError(thrown, "etcd")).toMatchObject({
        code: "UNAVAILABLE",
        adapter: "etcd",
        message: "etcd: lost",
        cause: thrown,
      });
      expect(toDiscoveryError(thrown).message).toBe("lost");
    }
    expect(toDiscoveryError(undefined).message).toBe("undefined");
  });
});

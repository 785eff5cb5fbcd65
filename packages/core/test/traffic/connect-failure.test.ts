import { describe, expect, it, onTestFinished, vi } from "vitest";
import { failedToConnect } from "../../src/traffic/connect-failure.js";
import { reasonOf } from "../../src/traffic/verdict.js";

const error = (fields: object, message = "") => Object.assign(new Error(message), fields);
const refused = (address: string, port = 80) => error({ code: "ECONNREFUSED", syscall: "connect", address, port });
const wrapped = (cause: unknown, times: number): unknown =>
  times === 0 ? cause : wrapped(new Error("failed", { cause }), times - 1);
const timeoutOfUndici = (where: string) =>
  error({ code: "UND_ERR_CONNECT_TIMEOUT" }, `Connect Timeout Error (attempted ${where}, timeout: 1000ms)`);
const timeoutOfGot = (more: object) =>
  error({ code: "ETIMEDOUT", event: "connect", options: { url: "http://10.0.0.1/" }, ...more });
const HANDSHAKE = "Client network socket disconnected before secure TLS connection was established";

describe("a call may go to another instance than 10.0.0.1:80", () => {
  const instance = { host: "10.0.0.1", port: 80 };

  it.each<[string, unknown]>([
    ["a refusal", refused("10.0.0.1")],
    ["a missing route", error({ code: "EHOSTUNREACH", syscall: "connect", address: "10.0.0.1", port: "80" })],
    ["a refusal in five wrappers", wrapped(refused("10.0.0.1"), 5)],
    ["refusals of all addresses of a name", new AggregateError([refused("fd00::1"), refused("10.0.0.1")])],
    ["a refusal beside an empty list of errors", Object.assign(refused("10.0.0.1"), { errors: [] })],
    ["a refusal that names no destination", error({ code: "ECONNREFUSED" })],
    ["a refusal with only its message", error({ code: "ECONNREFUSED" }, "connect ECONNREFUSED 10.0.0.1:80")],
    ["a connect timeout of undici", timeoutOfUndici("address: 10.0.0.1:80")],
    [
      "a connect timeout of undici for several addresses",
      timeoutOfUndici("addresses: fd00::1:80, ::2:80, 10.0.0.1:80"),
    ],
    ["a closed handshake", error({ code: "ECONNRESET", host: "10.0.0.1", port: "80" }, HANDSHAKE)],
    ["a connect timeout of got", timeoutOfGot({ request: { redirectUrls: [], retryCount: 0 } })],
    ["a lookup timeout of got", timeoutOfGot({ event: "lookup", request: {} })],
    ["a handshake timeout of got", timeoutOfGot({ event: "secureConnect", options: { url: "https://10.0.0.1:80" } })],
  ])("after %s", async (_, thrown) => {
    expect(await failedToConnect(thrown, instance)).toBe(true);
  });

  it.each<[string, unknown]>([
    ["a thrown string", "ECONNREFUSED"],
    ["a thrown null", null],
    ["a refusal of another host", refused("10.0.0.2")],
    ["a refusal of another port", refused("10.0.0.1", 81)],
    ["refusals of this port and another one", new AggregateError([refused("10.0.0.1"), refused("10.0.0.1", 81)])],
    ["a refusal in six wrappers", wrapped(refused("10.0.0.1"), 6)],
    ["a refusal in six lists", [1, 2, 3, 4, 5, 6].reduce((one) => new AggregateError([one]), refused("10.0.0.1"))],
    ["a refusal beside another error", new AggregateError([refused("10.0.0.1"), new Error("reset")])],
    ["a refusal whose cause names another host", error({ code: "ECONNREFUSED", cause: refused("10.0.0.2") })],
    ["a refusal whose message names another host", error({ code: "ECONNREFUSED" }, "connect ECONNREFUSED 10.0.0.2:80")],
    ["a refusal whose message names another port", error({ code: "ECONNREFUSED" }, "connect ECONNREFUSED 10.0.0.1:8")],
    ["a connect timeout that names no destination", error({ code: "UND_ERR_CONNECT_TIMEOUT" })],
    ["a reset of an open connection", error({ code: "ECONNRESET", host: "10.0.0.1", port: 80 }, "socket hang up")],
    ["an error in writing", error({ code: "EPIPE", syscall: "write", address: "10.0.0.1", port: 80 })],
    ["a closed handshake without a host", error({ code: "ECONNRESET", port: 80 }, HANDSHAKE)],
    ["another error that quotes a closed handshake", error({ host: "10.0.0.1", port: 80 }, HANDSHAKE)],
    ["a response timeout of got", timeoutOfGot({ event: "response" })],
    ["another error of got", timeoutOfGot({ code: "ECONNRESET" })],
    ["a timeout of got after a redirect", timeoutOfGot({ request: { redirectUrls: ["http://10.0.0.1/"] } })],
    ["a timeout of got after its own retry", timeoutOfGot({ request: { retryCount: 1 } })],
    ["a timeout of got at the port of HTTPS", timeoutOfGot({ options: { url: "https://10.0.0.1/" } })],
    ["a timeout of got without a URL", timeoutOfGot({ options: undefined })],
  ])("but not after %s", async (_, thrown) => {
    expect(await failedToConnect(thrown, instance)).toBe(false);
  });
});

describe("the destination of a failed connection", () => {
  it.each<[host: string, string, unknown, expected: boolean, lookups: number]>([
    ["fd00::1", "its address without brackets", timeoutOfUndici("address: fd00:0::1:80"), true, 0],
    ["fd00::1", "its address in a URL", timeoutOfGot({ options: { url: "http://[fd00::1]/" } }), true, 0],
    ["fd00::1", "another address", refused("fd00::2"), false, 0],
    ["orders", "its name", error({ syscall: "getaddrinfo", hostname: "ORDERS" }), true, 0],
    ["orders", "its name in a message", error({ syscall: "getaddrinfo" }, "getaddrinfo ENOTFOUND orders"), true, 0],
    ["orders", "another name", error({ syscall: "getaddrinfo", hostname: "billing" }), false, 0],
    ["orders", "another name with digits", error({ syscall: "getaddrinfo", hostname: "1.db.2" }), false, 0],
    ["orders", "an address of its name", refused("10.0.0.2"), true, 1],
    ["orders", "an IPv6 address of its name", refused("fd00::1"), true, 1],
    ["orders", "another address", refused("10.0.0.3"), false, 1],
    ["orders", "nothing", new Error("reset"), false, 0],
    ["unknown", "an address, while its name does not resolve", refused("10.0.0.2"), false, 1],
  ])("of %s, if the error has %s, is judged rightly", async (host, _, thrown, expected, lookups) => {
    const lookup = vi.spyOn(process.getBuiltinModule("node:dns/promises"), "lookup");
    onTestFinished(() => lookup.mockRestore());
    lookup.mockImplementation((async (name: string, { all = false }) => {
      if (name !== "orders") throw new Error("ENOTFOUND");
      const addresses = [{ address: "fd00::1" }, { address: "10.0.0.2" }];
      return all ? addresses : addresses[0];
    }) as never);
    expect(await failedToConnect(thrown, { host, port: 80 })).toBe(expected);
    expect(lookup).toHaveBeenCalledTimes(lookups);
  });
});

it.each<[unknown, string | undefined]>([
  [{ code: "EPIPE", cause: { code: "OTHER" } }, "EPIPE"],
  [{ code: 14, cause: { code: "EPIPE" } }, "EPIPE"],
  [{ name: "TimeoutError", code: 23 }, "TimeoutError"],
  [{ name: "TypeError" }, undefined],
  [{ code: "the password is hunter2" }, undefined],
  [{ code: "X".repeat(65) }, undefined],
  [null, undefined],
])("the report of an ejection names the error %j as %s", (thrown, reason) => {
  expect(reasonOf(thrown)).toBe(reason);
});

import { describe, expect, it } from "vitest";
import { failureOf } from "../src/api/failures.js";
import { GrpcError, STATUS } from "../src/grpc/grpc-error.js";

const attempt = {
  name: "etcd(orders)",
  url: "https://10.0.0.1:2379",
  folder: "rollcall/orders/",
  username: "orders",
  permission: "read",
} as const;

const node = (code: string, message = "it failed") => Object.assign(new Error(message), { code });
const call = (status: number, message: string) => new GrpcError(status, message);

describe("errors", () => {
  it.each([
    [
      node("ECONNREFUSED", "connect ECONNREFUSED 10.0.0.1:2379"),
      "UNAVAILABLE",
      /cannot be reached: connect ECONNREFUSED.*option url\./,
    ],
    [node("ENOTFOUND", "getaddrinfo ENOTFOUND etcd.internal"), "UNAVAILABLE", /cannot be reached/],
    [node("ECONNRESET"), "UNAVAILABLE", /cannot be reached/],
    [node("UNABLE_TO_VERIFY_LEAF_SIGNATURE"), "MISCONFIGURED", /certificate.*tls\.ca/],
    [node("SELF_SIGNED_CERT_IN_CHAIN"), "MISCONFIGURED", /certificate.*tls\.ca/],
    [node("UNABLE_TO_GET_ISSUER_CERT_LOCALLY"), "MISCONFIGURED", /certificate.*tls\.ca/],
    [node("CERT_HAS_EXPIRED", "certificate has expired"), "MISCONFIGURED", /expired/],
    [node("ERR_TLS_CERT_ALTNAME_INVALID"), "MISCONFIGURED", /tls\.servername/],
    [node("ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED"), "UNAUTHENTICATED", /tls\.cert and tls\.key/],
    [node("ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE"), "UNAUTHENTICATED", /tls\.cert and tls\.key/],
    [node("ERR_OSSL_PEM_NO_START_LINE", "no start line"), "MISCONFIGURED", /no start line.*option tls/],
    [node("ERR_SSL_WRONG_VERSION_NUMBER"), "UNAVAILABLE", /http or https/],
    [node("ERR_HTTP2_ERROR", "Protocol error"), "UNAVAILABLE", /http or https.*peers \(2380\)/],
    [new RangeError("the message ends within a number"), "INVALID_RESPONSE", /not that of an etcd server/],
    [call(STATUS.DEADLINE_EXCEEDED, "no response within 2000 ms"), "TIMED_OUT", /within 2000 ms/],
    [call(STATUS.UNAVAILABLE, "etcdserver: no leader"), "UNAVAILABLE", /no leader\. .*quorum/],
    [call(STATUS.UNAUTHENTICATED, "etcdserver: invalid auth token"), "UNAUTHENTICATED", /password of orders/],
    [call(STATUS.INVALID_ARGUMENT, "etcdserver: user name is empty"), "UNAUTHENTICATED", /option auth/],
    [
      call(STATUS.PERMISSION_DENIED, "etcdserver: permission denied"),
      "FORBIDDEN",
      /grant-permission ROLE read --prefix rollcall\/orders\//,
    ],
    [call(8, "etcdserver: mvcc: database space exceeded"), "UNAVAILABLE", /space exceeded/],
  ] as const)("an error has a code, and a message with the server and advice: %s", (error, code, message) => {
    const failure = failureOf(error, attempt);
    expect(failure).toMatchObject({
      code,
      adapter: "etcd(orders)",
      cause: error,
      message: expect.stringMatching(message),
    });
    expect(failure.message).toMatch(/^etcd\(orders\): .*https:\/\/10\.0\.0\.1:2379/);
  });

  it("an error says to set the option auth if there is no user", () => {
    const error = call(STATUS.INVALID_ARGUMENT, "etcdserver: user name is empty");
    expect(failureOf(error, { ...attempt, username: undefined }).message).toContain("Set the option auth");
  });
});

// The gRPC proxy replaces the status with UNKNOWN, which is 2.
it.each([
  [call(2, "etcdserver: permission denied"), "orders", "FORBIDDEN", /The user orders needs/],
  [call(STATUS.PERMISSION_DENIED, "no"), undefined, "FORBIDDEN", /The user \(none\) needs/],
  [call(2, "etcdserver: invalid auth token"), "orders", "UNAUTHENTICATED", /password of orders/],
  [call(2, "etcdserver: user name not found"), "orders", "UNAUTHENTICATED", /password of orders/],
  [call(2, "at 10.0.0.1 it fails"), "orders", "UNAVAILABLE", /it fails\.$/],
  [call(2, "is it running?"), "orders", "UNAVAILABLE", /running\?$/],
  [call(2, "client was already closed"), "orders", "UNAVAILABLE", /closed\.$/],
  [node("ECONNREFUSED", ""), "orders", "UNAVAILABLE", /reached: ECONNREFUSED\./],
])("the error %s of the user %s is %s", (error, username, code, message) => {
  const retryable = code === "UNAVAILABLE";
  expect(failureOf(error, { ...attempt, username })).toMatchObject({
    code,
    retryable,
    message: expect.stringMatching(message),
  });
});

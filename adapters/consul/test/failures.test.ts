import { inspect } from "node:util";
import { expect, it } from "vitest";
import { OPTION_NAMES } from "../src/environment.js";
import { toConsulError } from "../src/failures.js";
import { refusal } from "./support/scripted-client.js";

const ASKED = {
  adapter: "consul(orders)",
  server: "http://127.0.0.1:8500",
  what: "the registration",
  needs: 'service:write on "orders"',
  withToken: true,
  names: OPTION_NAMES,
};
const network = (code: string, message = `connect ${code} 127.0.0.1:8500`) =>
  Object.assign(new Error(`consul: agent.service.register: ${message}`), { code });

it.each([
  ["an agent that does not run", network("ECONNREFUSED"), "UNAVAILABLE", true, "option url"],
  ["a host that does not exist", network("ENOTFOUND"), "UNAVAILABLE", true, "does not exist"],
  ["a host whose addresses all refuse", network("ECONNREFUSED", ""), "UNAVAILABLE", true, "(ECONNREFUSED)"],
  ["a broken connection", network("ECONNRESET", "aborted"), "UNAVAILABLE", true, "(aborted)"],
  ["a certificate of an untrusted authority", network("SELF_SIGNED_CERT_IN_CHAIN"), "MISCONFIGURED", false, "tls.ca"],
  ["a certificate of an unknown issuer", network("UNABLE_TO_VERIFY_LEAF_SIGNATURE"), "MISCONFIGURED", false, "tls.ca"],
  ["a certificate for another name", network("ERR_TLS_CERT_ALTNAME_INVALID"), "MISCONFIGURED", false, "tls.servername"],
  ["a certificate that has expired", network("CERT_HAS_EXPIRED"), "MISCONFIGURED", true, "the clock"],
  [
    "a missing client certificate",
    network("ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED"),
    "UNAUTHENTICATED",
    false,
    "tls.cert",
  ],
  [
    "an invalid key",
    network("ERR_OSSL_PEM_NO_START_LINE", "error:0480006C:PEM routines::no start line"),
    ...(["MISCONFIGURED", false, "option tls"] as const),
  ],
  ["plain HTTP where TLS was expected", network("EPROTO", "wrong version number"), "MISCONFIGURED", false, "http:"],
  [
    "TLS where plain HTTP was expected",
    refusal(400, "Client sent an HTTP request to an HTTPS server."),
    "MISCONFIGURED",
    false,
    "https:",
  ],
  ["an unknown token", refusal(403, "ACL not found"), "UNAUTHENTICATED", false, "option token"],
  ["a deleted token", refusal(403, "token does not exist: ACL not found"), "UNAUTHENTICATED", false, "option token"],
  [
    "a missing permission",
    refusal(403, `Permission denied: token with AccessorID '1' lacks permission 'service:write' on "orders"`),
    ...(["FORBIDDEN", false, 'the ACL permission service:write on "orders"'] as const),
  ],
  [
    "a missing permission without a name",
    refusal(403, "Permission denied"),
    "FORBIDDEN",
    false,
    'service:write on "orders"',
  ],
  ["too many requests", refusal(429, "rate limit exceeded"), "UNAVAILABLE", true, "limit"],
  ["servers without a leader", refusal(500, "No cluster leader"), "UNAVAILABLE", true, "No cluster leader"],
  [
    "a datacenter that does not exist",
    refusal(500, "No path to datacenter"),
    "MISCONFIGURED",
    true,
    "option datacenter",
  ],
  [
    "an invalid filter",
    refusal(500, "Failed to create boolean expression evaluator: 1:5"),
    "MISCONFIGURED",
    false,
    "option filter",
  ],
  ["a path of another server", refusal(404, "Not Found"), "INVALID_RESPONSE", true, "option url"],
  [
    "a request that Consul rejects",
    refusal(400, "Invalid service address"),
    "MISCONFIGURED",
    false,
    "Invalid service address",
  ],
  [
    "a response that is not JSON",
    Object.assign(new Error("decode failed"), { isCodec: true }),
    "INVALID_RESPONSE",
    true,
    "option url",
  ],
  ["a thrown value that is not an error", "broken", "UNAVAILABLE", true, "broken"],
])("%s has its own code and advice", (_, thrown, code, retryable, said) => {
  const error = toConsulError(thrown, ASKED);
  expect(error).toMatchObject({ code, retryable, adapter: "consul(orders)" });
  expect(error.message).toMatch(/^consul\(orders\): /);
  expect(error.message).toContain("http://127.0.0.1:8500");
  expect(error.message).toContain("the registration");
  expect(error.message).toContain(said);
});

it.each([
  ["refuses", refusal(429, "Your IP is issuing too many concurrent connections, please rate limit your calls")],
  ["resets", network("ECONNRESET", "read ECONNRESET")],
  ["closes", network("EPIPE", "write EPIPE")],
])("the error names the limit of connections if the agent %s a connection", (_, thrown) => {
  const message = expect.stringContaining("limits.http_max_conns_per_client");
  expect(toConsulError(thrown, ASKED)).toMatchObject({ code: "UNAVAILABLE", retryable: true, message });
});

it("the error for a missing permission says that there was no token", () => {
  const error = toConsulError(refusal(403, "Permission denied"), { ...ASKED, withToken: false });
  expect(error.message).toContain("without a token");
});

it("an error contains nothing of the request, at any depth", () => {
  const error = toConsulError(refusal(403, "Permission denied"), ASKED);
  expect(inspect(error, { depth: 20, showHidden: true })).not.toContain("s3cret");
});

it("an error quotes only the beginning of a proxy's page", () => {
  const error = toConsulError(refusal(502, `<html>${"x".repeat(10_000)}</html>`), ASKED);
  expect(error.message.length).toBeLessThan(500);
});

it.each<[Error, string, boolean, RegExp]>([
  [refusal(401, ""), "FORBIDDEN", false, /with 401: the token lacks the ACL permission service:write/],
  [refusal(500, "rpc error: Permission denied"), "FORBIDDEN", false, /the token lacks/],
  [refusal(403, "it lacks permission 'acl:read'"), "FORBIDDEN", false, /ACL permission acl:read\. /],
  [refusal(403, `it lacks permission 'node:read' on "n1"`), "FORBIDDEN", false, /ACL permission node:read on "n1"\. /],
  [refusal(404, "Peering not found"), "MISCONFIGURED", true, /option peer/],
  [refusal(500, "Invalid Session TTL '1s'"), "MISCONFIGURED", false, /option ttlMs/],
  [refusal(429, "slow down"), "UNAVAILABLE", true, /its rate limit\.$/],
  [refusal(499, Buffer.from(" two\n\nlines ") as never), "MISCONFIGURED", false, /499 \(two lines\)/],
  [refusal(500, { Errors: [] } as never), "UNAVAILABLE", true, /with 500\. .*leader/],
  [refusal(502, "x".repeat(200)), "UNAVAILABLE", true, /\(x{200}\)/],
  [refusal(502, "x".repeat(201)), "UNAVAILABLE", true, /\(x{200}…\)/],
  [network("CERT_NOT_YET_VALID"), "MISCONFIGURED", true, /the clock/],
  [network("EPROTO", "tlsv1 alert unknown ca"), "UNAUTHENTICATED", false, /tls\.cert/],
  [network("ERR_SSL_WRONG_VERSION_NUMBER"), "MISCONFIGURED", false, /handshake/],
  [network("ECONNREFUSED"), "UNAVAILABLE", true, /running, and the option url\.$/],
])("the details of an error decide its code and advice: %#", (thrown, code, retryable, message) => {
  expect(toConsulError(thrown, ASKED)).toMatchObject({ code, retryable, message: expect.stringMatching(message) });
});

it("the cause of an error has the message and the code of the client's error", () => {
  expect(toConsulError(network("EPIPE", "write EPIPE"), ASKED).cause).toMatchObject({
    message: "write EPIPE",
    code: "EPIPE",
  });
  expect(toConsulError(refusal(500, "broken"), ASKED).cause).not.toHaveProperty("code");
});

import { expect, it } from "vitest";
import { type Asked, connectionTrouble, Expired, refusal, withoutEtcd } from "../src/api/failures.js";
import type { Connection } from "../src/credentials/connection.js";
import { LEASES } from "../src/lease/lease-objects.js";
import { checkOptions } from "../src/options.js";
import { endpointSlices } from "../src/resources/endpoint-slices.js";
import { podsByLabel } from "../src/resources/pods.js";

const options = checkOptions({ service: "orders" });
const asked = (connection: Partial<Connection> = {}): Asked => ({
  name: "k8s",
  connection: { url: "https://api.test", source: "the file", ...connection },
  resource: podsByLabel("app=orders", options),
  namespace: "shop",
  verb: "list",
});
const error = (code: string, message: RegExp) => ({ adapter: "k8s", code, message: expect.stringMatching(message) });

it.each<[number, string, Partial<Connection>, string, RegExp]>([
  [400, "no HTTPS", {}, "MISCONFIGURED", /label selector "app=orders"/],
  [400, "bad", { url: "http://api.test" }, "MISCONFIGURED", /label selector/],
  [400, "an HTTPS server", { url: "http://api.test" }, "MISCONFIGURED", /requires TLS.*https:\/\//],
  [401, "", { token: "t", auth: "a:b", cert: "c" }, "UNAUTHENTICATED", /the token \(the file\).*expired/],
  [401, "", { auth: "a:b", cert: "c" }, "UNAUTHENTICATED", /the password/],
  [401, "", { cert: "c" }, "UNAUTHENTICATED", /the client certificate/],
  [401, "", {}, "UNAUTHENTICATED", /without credentials/],
  [403, "user cannot impersonate", {}, "FORBIDDEN", /field as \(the file\).*verb impersonate/],
  [403, "no", {}, "FORBIDDEN", /list pods in namespace shop \(the file\).*Role/],
  [404, 'namespaces "shop" not found', {}, "MISCONFIGURED", /no namespace shop.*option namespace/],
  [404, "not found", {}, "MISCONFIGURED", /no pods of v1.*1\.21/],
  [429, "", {}, "UNAVAILABLE", /overloaded \(429\)\.$/],
  [499, "", {}, "INVALID_RESPONSE", /status 499/],
  [500, " etcd is down\n", {}, "UNAVAILABLE", /\(500\).* says: etcd is down$/],
  [503, "x".repeat(501), {}, "UNAVAILABLE", / x{500}$/],
])(
  "a refusal with status %i has a code, and names the server and the cause: %#",
  (status, message, connection, code, said) => {
    const refused = refusal(asked(connection), { code: status, message });
    expect(refused).toMatchObject(error(code, said));
    expect(refused.message).toMatch(/^k8s: https?:\/\/api\.test /);
  },
);

it("status 410 asks for a new listing, and a Status without fields is invalid", () => {
  expect(refusal(asked(), { code: 410, message: "too old" })).toEqual(new Expired("too old"));
  expect(refusal(asked(), {})).toMatchObject(error("INVALID_RESPONSE", /API server\.$/));
});

it.each([
  [podsByLabel("a=b", options), '{apiGroups: [""], resources: ["pods"], verbs: ["list", "watch"]}'],
  [
    endpointSlices("a", options),
    '{apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: ["list", "watch"]}',
  ],
  [LEASES, '{apiGroups: ["coordination.k8s.io"], resources: ["leases"], verbs: ["get", "create", "update"]}'],
])("the error for a missing permission has the whole rule: %#", (resource, rule) => {
  expect(refusal({ ...asked(), resource }, { code: 403 }).message).toContain(rule);
});

it("the error for a server without etcd names the quorum", () => {
  expect(withoutEtcd(asked())).toMatchObject(error("UNAVAILABLE", /api\.test cannot read from etcd.*quorum/));
});

const UNTRUSTED = [
  "CERT_HAS_EXPIRED",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "ERR_TLS_CERT_ALTNAME_INVALID",
];
const NO_TLS = ["ERR_OSSL_PEM_NO_START_LINE", "ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED", "EPROTO"];

it.each<readonly [string | undefined, string, boolean, RegExp]>([
  ...UNTRUSTED.map(
    (code) => [code, "MISCONFIGURED", false, /api\.test is not trusted: broken.*ca of the file/] as const,
  ),
  ...NO_TLS.map((code) => [code, "MISCONFIGURED", true, /api\.test: broken.*certificate and key of the file/] as const),
  ["ECONNRESET", "UNAVAILABLE", true, /api\.test cannot be reached.*broken.*API server runs/],
  [undefined, "UNAVAILABLE", true, /broken/],
])("a connection that fails with %s gives %s", (given, code, retryable, message) => {
  const cause = Object.assign(new Error("broken"), { code: given });
  expect(connectionTrouble(asked(), cause)).toMatchObject({ ...error(code, message), cause, retryable });
});

it("an error without a message is named by its code", () => {
  expect(connectionTrouble(asked(), { code: "ECONNREFUSED", message: "" }).message).toContain("ECONNREFUSED");
});

it("the error for a token with invalid characters has no cause, which could show the token", () => {
  const trouble = connectionTrouble(asked(), { code: "ERR_INVALID_CHAR", message: "sesame" });
  expect(trouble).toMatchObject({ ...error("MISCONFIGURED", /token of the file has invalid/), retryable: true });
  expect(trouble.cause).toBeUndefined();
});

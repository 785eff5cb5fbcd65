import { backendFromUrl, discoveryFromUrl } from "@rollcall/core";
import { expect, it } from "vitest";
import { HIDDEN, testUrlForms } from "../../../packages/core/test/support/url-forms.js";
import { type ConsulDiscoveryOptions, consulAdapter, consulDiscovery, consulLease } from "../src/index.js";

const withOptions = (options: Partial<ConsulDiscoveryOptions>) => (url: string) =>
  consulDiscovery({ service: "orders", ...options, url })[Symbol.asyncDispose]();
const PLAIN = "http://consul.test:8500";
const SECURE = "https://consul.test:8501";
const PLAIN_TEXT =
  "UNUSED_PART: consul: the variable CONSUL_HTTP_SSL beside a URL is not used, so this node connects without TLS";
const QUERY = "must be without a ? or #. Remove that part, and use the options datacenter";
const NAMESPACE =
  "UNUSED_PART: consul: the variable CONSUL_NAMESPACE beside a URL is not used, so this node uses the namespace of its token. To keep the present data";

testUrlForms("Consul's option url", withOptions({}), [
  { url: PLAIN },
  { url: `${SECURE}/proxy/` },
  { url: "unix:///run/consul.sock" },
  { url: ` ${PLAIN}, ${SECURE}\r\n` },
  { url: PLAIN, env: { CONSUL_HTTP_ADDR: "other.test:8500", CONSUL_HTTP_SSL: "false", CONSUL_NAMESPACE: "default" } },
  { url: PLAIN, env: { CONSUL_CACERT: "/ca.pem" }, from: "Consul's tools ignore a CA without TLS, too" },
  { url: SECURE, env: { CONSUL_HTTP_SSL: "true", CONSUL_HTTP_SSL_VERIFY: "true" } },
  { url: `http://me:${HIDDEN}@consul.test`, env: { CONSUL_HTTP_AUTH: `me:${HIDDEN}` } },
  { url: PLAIN, env: { CONSUL_HTTP_SSL: "true" }, warns: [PLAIN_TEXT] },
  { url: `${SECURE},${PLAIN}`, env: { CONSUL_HTTP_SSL: "1" }, warns: [PLAIN_TEXT] },
  { url: PLAIN, env: { CONSUL_NAMESPACE: HIDDEN }, warns: [NAMESPACE] },
  { url: PLAIN, env: { CONSUL_PARTITION: HIDDEN }, warns: ["uses the partition of its agent"] },
  { url: PLAIN, env: { CONSUL_HTTP_TOKEN: HIDDEN }, warns: ["sends no token"] },
  { url: PLAIN, env: { CONSUL_HTTP_TOKEN_FILE: `/${HIDDEN}` }, warns: ["CONSUL_HTTP_TOKEN_FILE"] },
  { url: PLAIN, env: { CONSUL_HTTP_AUTH: `me:${HIDDEN}` }, warns: ["CONSUL_HTTP_AUTH"] },
  { url: SECURE, env: { CONSUL_CACERT: `/${HIDDEN}` }, warns: ["the default of tls.ca"] },
  { url: SECURE, env: { CONSUL_CLIENT_CERT: "/a.pem", CONSUL_CLIENT_KEY: "/a.key" }, warns: ["tls.cert"] },
  { url: SECURE, env: { CONSUL_TLS_SERVER_NAME: HIDDEN }, warns: ["tls.servername"] },
  { url: SECURE, env: { CONSUL_HTTP_SSL_VERIFY: "false" }, warns: ["tls.rejectUnauthorized"] },
  { url: `${PLAIN},${PLAIN}?token=${HIDDEN}`, refused: QUERY },
  { url: `${PLAIN}?dc=${HIDDEN}`, refused: QUERY },
  { url: `${PLAIN}/#${HIDDEN}`, refused: QUERY },
  { url: `"${PLAIN}"`, refused: "It is in quotes" },
  { url: "", refused: "It is empty" },
  { url: "consul.test:8500", refused: "does not begin with a scheme" },
  { url: `consul://consul.test/orders?token=${HIDDEN}`, refused: "Pass a consul: URL to backendFromUrl" },
  { url: "tcp://consul.test:8500", refused: "Its scheme is not" },
  { url: `${PLAIN},`, refused: "after each comma" },
  { url: `${PLAIN},other.test:8500`, refused: "after each comma" },
  { url: `http://me:${HIDDEN}/x@consul.test:8500`, refused: "special characters of the password" },
]);

testUrlForms(
  "Consul's option url, beside options that replace the variables,",
  withOptions({ token: HIDDEN, namespace: "shop", tls: { ca: "pem" } }),
  [{ url: SECURE, env: { CONSUL_HTTP_TOKEN: HIDDEN, CONSUL_NAMESPACE: "other", CONSUL_CACERT: "/ca.pem" } }],
);

testUrlForms("Consul's lease", (url) => consulLease({ service: "orders", url })[Symbol.asyncDispose](), [
  { url: PLAIN, env: { CONSUL_NAMESPACE: HIDDEN }, warns: [NAMESPACE] },
]);

testUrlForms("backendFromUrl", (url) => backendFromUrl(url, [consulAdapter]), [
  { url: `"consul://a.test,b.test:8501/orders?tls=true&token=${HIDDEN}&datacenter=dc2"\r` },
  { url: "consul:///orders", env: { CONSUL_HTTP_SSL: "true", CONSUL_NAMESPACE: "shop", CONSUL_HTTP_TOKEN: HIDDEN } },
  { url: `consul://consul.test:8501/orders?token=${HIDDEN}`, env: { CONSUL_HTTP_SSL: "true" }, warns: [PLAIN_TEXT] },
  { url: "consul://consul.test", env: { CONSUL_NAMESPACE: HIDDEN }, warns: [NAMESPACE] },
  { url: "consul://consul.test/orders?tls=true", env: { CONSUL_CAPATH: "/cas" }, warns: ["the default of tls.ca"] },
  { url: "consul://consul.test/orders?dc=dc2", refused: "has no option dc" },
]);

testUrlForms("discoveryFromUrl", (url) => discoveryFromUrl(url, [consulAdapter])[Symbol.asyncDispose]?.(), [
  { url: "consul://consul.test/orders", env: { CONSUL_HTTP_SSL: "true" }, warns: [PLAIN_TEXT] },
  { url: "consul:orders", env: { CONSUL_HTTP_ADDR: '"consul.test:8500"' }, refused: "Remove the quotes" },
  { url: "consul:orders", env: { CONSUL_HTTP_SSL: "true " }, refused: "Remove the white space" },
  { url: "consul:orders", env: { CONSUL_HTTP_ADDR: `${PLAIN}?dc=dc2` }, refused: `CONSUL_HTTP_ADDR ${QUERY}` },
]);

it("the description of Consul's query has no white space from around the URLs", async () => {
  await using discovery = consulDiscovery({ service: "orders", url: ` ${PLAIN} ,${SECURE}\r\n` });
  expect(discovery.describeQuery?.()).toContain(`at ${PLAIN}, ${SECURE} for the`);
});

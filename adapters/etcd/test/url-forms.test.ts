import { backendFromUrl, discoveryFromUrl } from "@rollcall/core";
import { HIDDEN, testUrlForms } from "../../../packages/core/test/support/url-forms.js";
import { type EtcdDiscoveryOptions, etcdAdapter, etcdDiscovery, etcdLease } from "../src/index.js";

const withOptions = (options: Partial<EtcdDiscoveryOptions>) => (url: string) =>
  etcdDiscovery({ service: "orders", ...options, url })[Symbol.asyncDispose]();
const PLAIN = "http://etcd.test:2379";
const SECURE = "https://etcd.test:2379";
const ENDPOINTS =
  "etcd: the variable ETCDCTL_ENDPOINTS is not used. Without it, this node uses the default server on this machine. To keep the present data, set the option url to http://127.0.0.1:2379";
const NO_LOGIN = "the variable ETCDCTL_USER is not used, so this node does not log in";

testUrlForms("etcd's option url", withOptions({}), [
  { url: PLAIN },
  { url: "https://[fd00::7]:2379/" },
  { url: ` ${PLAIN}, ${SECURE}\r\n` },
  { url: PLAIN, env: { ETCDCTL_ENDPOINTS: "other.test:2379", ETCDCTL_API: "3", ETCDCTL_DIAL_TIMEOUT: "3s" } },
  { url: PLAIN, env: { ETCDCTL_CACERT: "/ca.pem" }, from: "etcdctl ignores a CA for http:, too" },
  { url: SECURE, env: { ETCDCTL_INSECURE_SKIP_TLS_VERIFY: "false" } },
  { url: PLAIN, env: { ETCDCTL_USER: `root:${HIDDEN}` }, warns: [NO_LOGIN] },
  { url: SECURE, env: { ETCDCTL_CACERT: `/${HIDDEN}` }, warns: ["UNUSED_PART: etcd: the variable ETCDCTL_CACERT"] },
  { url: SECURE, env: { ETCDCTL_CERT: "/a.pem", ETCDCTL_KEY: "/a.key" }, warns: ["the default of tls.cert"] },
  { url: SECURE, env: { ETCDCTL_INSECURE_SKIP_TLS_VERIFY: "true" }, warns: ["tls.rejectUnauthorized"] },
  { url: "a.test:2379,b.test:2379", from: "ETCDCTL_ENDPOINTS", refused: "does not begin with a scheme" },
  { url: `${PLAIN},b.test:2379`, refused: "after each comma" },
  { url: `${PLAIN},`, refused: "after each comma" },
  { url: `"${PLAIN},${SECURE}"`, refused: "It is in quotes" },
  { url: "", refused: "It is empty" },
  { url: `http://root:${HIDDEN}@etcd.test:2379`, refused: "It has a login" },
  { url: `${PLAIN}/v3`, refused: "It has a path" },
  { url: `${PLAIN}?password=${HIDDEN}`, refused: "It has a ? or #" },
  { url: "unix:///run/etcd.sock", refused: "Its scheme is not" },
  { url: "etcd://etcd.test/orders", refused: "Pass an etcd: URL to backendFromUrl" },
]);

testUrlForms(
  "etcd's option url, beside options that replace the variables,",
  withOptions({ auth: { username: "root", password: HIDDEN }, tls: () => ({}) }),
  [{ url: SECURE, env: { ETCDCTL_USER: "root", ETCDCTL_CACERT: "/ca.pem", ETCDCTL_CERT: "/a.pem" } }],
);

testUrlForms("etcd's lease", (url) => etcdLease({ service: "orders", url })[Symbol.asyncDispose](), [
  { url: PLAIN, env: { ETCDCTL_USER: "root", ETCDCTL_PASSWORD: HIDDEN }, warns: [NO_LOGIN] },
]);

testUrlForms("backendFromUrl", (url) => backendFromUrl(url, [etcdAdapter]), [
  { url: `"etcd://root:${HIDDEN}@a.test,b.test/orders?prefix=shop"\r`, env: { ETCDCTL_USER: "root" } },
  { url: "etcd:orders", env: { ETCDCTL_ENDPOINTS: "localhost:2379" } },
  { url: "etcd:orders?srv=example.test", env: { ETCDCTL_DISCOVERY_SRV: "example.test" } },
  { url: "etcd://etcd.test/orders?tls=false", env: { ETCDCTL_CACERT: "/ca.pem" } },
  { url: "etcd:orders", env: { ETCDCTL_ENDPOINTS: `https://${HIDDEN}:2379` }, refused: ENDPOINTS },
  { url: "etcd:orders", env: { ETCDCTL_DISCOVERY_SRV: HIDDEN }, refused: "ETCDCTL_DISCOVERY_SRV" },
  { url: "etcd:orders", env: { ETCDCTL_CACERT: `/${HIDDEN}` }, refused: "to the default server without TLS. To keep" },
  { url: "etcd:orders", env: { ETCDCTL_CACERT: "/ca.pem", ETCDCTL_ENDPOINTS: "http://127.0.0.1:2379" } },
  { url: "etcd://127.0.0.1:2379/orders", env: { ETCDCTL_ENDPOINTS: "https://other.test:2379" } },
  { url: "etcd://etcd.test/orders", env: { ETCDCTL_CACERT: "/ca.pem" }, warns: ["connects without TLS"] },
  { url: "etcd://etcd.test/orders?tls=true", env: { ETCDCTL_CACERT: "/ca.pem" }, warns: ["the default of tls.ca"] },
  { url: "etcd://etcd.test/orders?namespace=shop", refused: "has no option namespace" },
]);

testUrlForms("discoveryFromUrl", (url) => discoveryFromUrl(url, [etcdAdapter])[Symbol.asyncDispose]?.(), [
  { url: "etcd://etcd.test/orders?tls=true" },
  { url: "etcd:orders", env: { ETCDCTL_ENDPOINTS: `${HIDDEN}:2379` }, refused: ENDPOINTS },
]);

import { discoveryFromUrl } from "@rollcall/core";
import { HIDDEN, testUrlForms } from "../../../packages/core/test/support/url-forms.js";
import { type NatsDiscoveryOptions, natsAdapter, natsDiscovery } from "../src/index.js";

const withOptions = (options: Partial<NatsDiscoveryOptions>) => (url: string) =>
  natsDiscovery({ service: "orders", ...options, url })[Symbol.asyncDispose]();
const SERVER = "nats://nats.test:4222";

testUrlForms("NATS's option url", withOptions({}), [
  { url: SERVER },
  { url: " a.test, nats://[fd00::7]:4223\r\n" },
  { url: SERVER, env: { NATS_URL: "other.test", NATS_CONTEXT: "other", NATS_TIMEOUT: "5s" } },
  { url: "ws://nats.test/bus", env: { NATS_CA: "/ca.pem" } },
  { url: "wss://nats.test", env: { NATS_CA: "/ca.pem", NODE_EXTRA_CA_CERTS: "/ca.pem" } },
  { url: "wss://nats.test", env: { NATS_CA: "/ca.pem", NODE_EXTRA_CA_CERTS: "" }, warns: ["in NODE_EXTRA_CA_CERTS"] },
  { url: SERVER, env: { NATS_USER: "me", NATS_PASSWORD: HIDDEN }, warns: ["connects without credentials"] },
  { url: SERVER, env: { NATS_TOKEN: HIDDEN }, warns: ["the variable NATS_TOKEN is not used"] },
  { url: SERVER, env: { NATS_CREDS: `/${HIDDEN}` }, warns: ["the variable NATS_CREDS is not used"] },
  { url: SERVER, env: { NATS_CA: `/${HIDDEN}` }, warns: ["uses TLS only if the server offers it"] },
  {
    url: SERVER,
    env: { NATS_CERT: "/a.pem", NATS_KEY: "/a.key" },
    warns: ["UNUSED_PART: nats: the variable NATS_CERT"],
  },
  { url: "tls://connect.ngs.global", refused: "Instead of tls://" },
  { url: `nats://me:${HIDDEN}@nats.test`, refused: "It has a login" },
  { url: `${SERVER}?token=${HIDDEN}`, refused: "It has a ? or #" },
  { url: `${SERVER}/orders`, refused: "It has a path" },
  { url: `"${SERVER}"`, refused: "It is in quotes" },
  { url: `${SERVER},`, refused: "It has an empty entry" },
  { url: "http://nats.test:8222", refused: "Its scheme is not" },
]);

testUrlForms(
  "NATS's option url, beside options that replace the variables,",
  withOptions({ auth: { credsFile: "/me.creds" }, tls: { caFile: "/ca.pem" } }),
  [{ url: SERVER, env: { NATS_CREDS: "/me.creds", NATS_CA: "/ca.pem" } }],
);

testUrlForms("discoveryFromUrl", (url) => discoveryFromUrl(url, [natsAdapter])[Symbol.asyncDispose]?.(), [
  { url: `"nats://me:${HIDDEN}@a.test,b.test/orders?tls=true"\r`, env: { NATS_USER: "me" } },
  { url: "wss://nats.test/bus/orders" },
  { url: "wss:orders?url=wss://nats.test/bus" },
  { url: "nats:orders", env: { NATS_URL: "nats://localhost:4222" } },
  {
    url: "nats:orders",
    env: { NATS_URL: `nats://me:${HIDDEN}@nats.test` },
    refused: "nats: the variable NATS_URL is not used. Without it, this node uses the default server",
  },
  { url: "nats:orders", env: { NATS_CONTEXT: HIDDEN }, refused: "set the option url to 127.0.0.1:4222" },
  {
    url: "nats:orders",
    env: { NATS_CA: `/${HIDDEN}` },
    refused: "uses TLS only if the server offers it. Set tls.caFile",
  },
  { url: "nats://127.0.0.1:4222/orders", env: { NATS_URL: "tls://other.test", NATS_CONTEXT: "other" } },
  { url: "wss:orders", refused: "nats: the scheme wss of a URL without a server is not used" },
  { url: `ws:///${HIDDEN}/orders?url=ws://nats.test`, refused: "To stay with the present nodes, remove that part" },
  { url: `${SERVER}/orders?ssl=true`, refused: "has no option ssl" },
]);

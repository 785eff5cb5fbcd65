import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { discoveryFromUrl } from "@rollcall/core";
import { redisAdapter, redisDiscovery } from "@rollcall/redis";
import { expect, it } from "vitest";
import { HIDDEN, testUrlForms, type UrlForm, warningsOf } from "../../../packages/core/test/support/url-forms.js";

const LOGIN = `default:${HIDDEN}@`;
const BASE = `redis://${LOGIN}cache.example:6379`;
const SECURE = `rediss://${LOGIN}cache.example:6380`;
const PLAIN = "is not used. Without it, this node connects without TLS, and sends any password in plain text";
const PLACE =
  "in the URL is not used. Without it, this node uses the keys that begin with {rollcall: in the database 0. Remove it to stay";

/** The option `url` and `discoveryFromUrl` accept these forms without a warning. */
const COMMON: readonly UrlForm[] = [
  {
    url: `rediss://:${HIDDEN}@shop-12345.upstash.io:6379`,
    from: "Upstash: upstash.com/docs/redis/howto/connectclient",
  },
  {
    url: `redis://${LOGIN}redis-12345.c1.us-east-1-2.ec2.redns.redis-cloud.com:12345/0`,
    from: "Redis Cloud: the form of redis.io/docs/latest/develop/clients/connection-urls",
  },
  { url: `rediss://:${HIDDEN}@ec2-192-0-2-1.compute-1.amazonaws.com:12345`, from: "Heroku" },
  {
    url: `redis://${LOGIN}redis.railway.internal:6379?family=0`,
    from: "Railway: docs.railway.com/reference/errors/enotfound-redis-railway-internal",
  },
  { url: `${SECURE}?maxRetriesPerRequest=null&family=6`, from: "Upstash, BullMQ" },
  { url: SECURE, from: "Render, ElastiCache" },
  { url: BASE, from: "Railway, Render" },
  { url: `${BASE}/0?db=0` },
  { url: `${BASE}/2` },
  { url: `valkeys://${LOGIN}[::1]` },
  { url: `${BASE}?tls=true` },
  { url: `${BASE}?tls=false` },
  { url: `${BASE}/1?db=1` },
  { url: `${BASE}?connectTimeout=5000&maxRetriesPerRequest=3&protocol=3&client_name=shop` },
];

testUrlForms("redisDiscovery", (url) => redisDiscovery({ service: "orders", url })[Symbol.asyncDispose](), [
  ...COMMON,
  { url: ` ${BASE}?tls=true\r\n` },
  { url: `${SECURE}?ssl=True&ssl_cert_reqs=required` },
  { url: `${BASE}?lazyConnect=true&enableOfflineQueue=false` },
  { url: `${BASE}/1?database=1` },
  { url: `${SECURE}?ssl_cert_reqs=CERT_REQUIRED`, from: "Upstash, Celery" },
  { url: `${BASE}?ssl=true` },
  { url: `${BASE}?ssl=0` },
  { url: `${BASE}?ssl_cert_reqs=none` },

  { url: `${BASE}?tls=1`, refused: `redis: the parameter tls in the URL ${PLAIN}. Write rediss://` },
  { url: `${BASE}?ssl_cert_reqs=required`, refused: PLAIN },
  { url: `${BASE}?ssl_ca_certs=/${HIDDEN}`, refused: PLAIN },
  { url: `${BASE}?family=0?tls=true`, refused: `tls inside the value of another parameter of the URL ${PLAIN}` },
  { url: `${BASE}?db=0?tls=true`, refused: PLAIN },
  { url: `${BASE}?tls=true?family=0`, refused: PLAIN },
  { url: `${BASE}?family=0&amp;tls=true`, refused: PLAIN },
  { url: `${SECURE}?tls=false`, warns: ["so this node uses TLS"] },
  { url: `${SECURE}?ssl_cert_reqs=none`, from: "Heroku, Celery", warns: ["by default verifies the server"] },
  ...["keyPrefix", "prefix", "namespace", "database", "db"].map((name) => ({
    url: `${BASE}?${name}=${HIDDEN}`,
    refused: `redis: the parameter ${name} ${PLACE}`,
  })),
  { url: `${BASE}?path=/run/${HIDDEN}.sock`, from: "ioredis", refused: "the parameter path in the URL is not used" },
  { url: `${BASE}/2?db=1`, refused: "in the database 2. Remove it to stay in the present cluster" },
  { url: `redis://cache.example?password=${HIDDEN}`, warns: ["UNUSED_PART: redis: the parameter password"] },
  { url: `redis://app:12?${HIDDEN}=x@cache.example`, warns: ["parameter 1 in the URL is not used"] },
  { url: `${BASE}#${HIDDEN}`, warns: ["the text after the #"] },

  { url: `"${BASE}"`, refused: "It is in quotes" },
  { url: "", refused: "It is empty" },
  { url: "cache.example:6379", refused: "does not begin with a scheme" },
  {
    url: `shop.redis.cache.windows.net:6380,password=${HIDDEN}=,ssl=True,abortConnect=False`,
    refused: "string of Azure",
  },
  { url: `redis+sentinel://${LOGIN}a.example:26379,b.example:26379/primary`, refused: "It is a Sentinel URL" },
  { url: `redis-sentinel://${LOGIN}a.example:26379#primary`, refused: "It is a Sentinel URL" },
  { url: "unix:///run/redis.sock", refused: "It names a Unix socket" },
  { url: "/run/redis.sock", refused: "It names a Unix socket" },
  { url: `${BASE},b.example:6379`, refused: "It names several servers" },
  { url: `${BASE},${BASE}`, refused: "It names several servers" },
  { url: "https://shop-12345.upstash.io", refused: "Its scheme is neither" },
  { url: `${BASE}/orders`, refused: "Its path is not the number of a database" },
  { url: `redis://:${HIDDEN}/x@cache.example:6379`, refused: "special characters of the password encoded" },
]);

const withService = (url: string) => `${url}${url.includes("?") ? "&" : "?"}service=orders`;

testUrlForms("discoveryFromUrl", (url) => discoveryFromUrl(withService(url), [redisAdapter])[Symbol.asyncDispose]?.(), [
  ...COMMON,
  { url: `${BASE}?keyPrefix=staging:` },
  { url: `${BASE}?family=0?tls=true`, refused: "redis: the parameter tls inside" },
  {
    url: `${BASE}?family=0;keyPrefix=${HIDDEN}`,
    refused: "redis: the parameter keyPrefix inside",
  },
  { url: `${BASE}?ssl=true`, refused: "has no option ssl" },
  { url: `${BASE}?db=1`, refused: "write the database into the path" },
]);

it.for(["staging:", "cluster:"])("a prefix in the URL gives way to the option keyPrefix %j", async (keyPrefix) => {
  const warnings = await warningsOf(async () => {
    await using discovery = redisDiscovery({ service: "orders", url: `${BASE}?keyPrefix=staging:`, keyPrefix });
    expect(discovery.describeQuery?.()).toContain(` begin with ${keyPrefix}{rollcall:orders} `);
  });
  expect(warnings).toEqual([]);
});

it.for(["tls=true", "ssl=true", "ssl=True"])("a redis:// URL with %s begins with a TLS handshake", async (query) => {
  let firstByte: number | undefined;
  await using server = createServer((socket) => {
    socket.once("data", (chunk: Buffer) => {
      firstByte ??= chunk[0];
      socket.destroy();
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `redis://${LOGIN}127.0.0.1:${(server.address() as AddressInfo).port}?${query}`;
  await using discovery = redisDiscovery({ service: "orders", url, timeoutMs: 60_000 });
  await expect(discovery.lookup()).rejects.toThrow();
  // RFC 8446, section 5.1: the content type of a handshake.
  expect(firstByte).toBe(22);
});

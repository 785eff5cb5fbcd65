/** For all descriptions: each part of a URL is used or refused, in any order, and no message repeats a secret. */
import { inspect } from "node:util";
import { urlConformance } from "@rollcall/conformance";
import { type AdapterDescription, isDiscoveryError } from "@rollcall/core";
import { isAdapterDescription, parseUrl, schemeOf } from "@rollcall/core/internal";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { runner } from "../../../conformance/test/support/vitest-runner.js";
import { INCLUDED_ADAPTERS } from "../../src/command-line/included-adapters.js";

const modules = await Promise.all(INCLUDED_ADAPTERS.map(({ load }) => load()));
const adapters = modules.flatMap((exported) => Object.values(exported).filter(isAdapterDescription));
const adapterOf = (url: string) =>
  adapters.find(({ schemes }) => schemes.includes(String(schemeOf(url)))) as AdapterDescription;

/** Makes no request. `shown` is all that a log or the command line would print. */
function read(written: string) {
  const adapter = adapterOf(written);
  try {
    const url = parseUrl(written, adapter);
    const discovery = adapter.discovery(url, { canCreate: true });
    void discovery[Symbol.asyncDispose]?.();
    return {
      url,
      shown: inspect([discovery.name, adapter.source?.(url), url.servers, adapter.syntax ? "" : url.path]),
      used: inspect([discovery.name, adapter.source?.(url)]),
    };
  } catch (error) {
    if (!isDiscoveryError(error)) throw error;
    return { shown: error.message };
  }
}

const PARAMETERS =
  "tag=a tag=b tls=true tls=false tls.servername=a tls.servername=b timeoutMs=900 timeoutMs=800 prefix=a";
/** Short and plain, so that no filter for keys and tokens can hide it. */
const secrets = fc.stringMatching(/^zq[a-z]{4}\d?$/);

describe.for(adapters.map((adapter) => [String(adapter.schemes[0]), adapter] as const))(
  "a URL of %s",
  ([scheme, adapter]) => {
    const example = String(adapter.examples[0]).replaceAll("'", "");
    const bare = example.replace(/\?.*/, "");
    const withParameters = (all: readonly string[]) =>
      example + (adapter.syntax === "http" ? "#" : example.includes("?") ? "&" : "?") + all.join("&");

    it("means the same with its parameters in any order, and drops none of them", async () => {
      await fc.assert(
        fc.property(fc.shuffledSubarray(PARAMETERS.split(" "), { maxLength: 3 }), (all) => {
          const optionsOf = (parameters: readonly string[]) => {
            const { options } = read(withParameters(parameters)).url ?? {};
            return options && { ...options, tag: [options.tag].flat().sort() };
          };
          const options = optionsOf(all);
          expect(optionsOf(all.toSorted())).toEqual(options);
          // Beside a member of the group, `tls=true` says nothing new. The driver gets the parameters that are no options.
          const own = all.filter(
            (each) => each !== "tls=true" && adapter.optionNames?.test(each.replace(/=.*/, "")) !== false,
          );
          for (const one of options ? own : []) {
            expect(optionsOf(all.filter((each) => each !== one))).not.toStrictEqual(options);
          }
        }),
      );
    });

    if (adapter.source && !adapter.syntax) {
      it("is refused, or leads to each server and each name in it", async () => {
        const parts = [
          fc.subarray(["part1", "part2"]).map((servers) => (servers.length > 0 ? `//${servers}/` : "")),
          fc.subarray(["part3", "part4"]).map((names) => names.join("/")),
          fc
            .subarray(["service=part5", `url=${scheme}://part6/0`, "url=http://part7"], { maxLength: 2 })
            .map((parameters) => `?${parameters.join("&")}`),
        ];
        await fc.assert(
          fc.property(fc.tuple(...parts), (all) => {
            const { used } = read(`${scheme}:${all.join("")}`);
            for (const part of (used && all.join("").match(/part\d/g)) || []) expect(used).toContain(part);
          }),
          { numRuns: 400 },
        );
      });
    }

    it("shows no secret that stands in a wrong place", async () => {
      await fc.assert(
        fc.property(secrets, (secret) => {
          const wrong = [
            `${scheme}://${secret}@a,${scheme}://${secret}@b/orders`,
            `${scheme}://other@a,${scheme}://${secret}@b/orders`,
            `${scheme}://a,${scheme}://me:${secret}@b/orders`,
            `${scheme}://me:${secret}/orders`,
            `${scheme}://host,password=${secret}`,
            `${scheme}://host:1,password=${secret}/orders`,
            `${bare}&token=${secret}`,
            `${bare};password=${secret}`,
            ...(adapter.syntax ? [] : [`${scheme}:me:${secret}/orders`]),
            ...[`token:${secret}`, secret, `tokn=${secret}`, `tag=a?token=${secret}`, `auth.password:${secret}`].map(
              (parameter) => withParameters([parameter]),
            ),
          ];
          expect(wrong.filter((url) => read(url).shown.includes(secret))).toEqual([]);
        }),
        { numRuns: 10 },
      );
    });
  },
);

it.for([
  ["consul:orders?tag=production&tag=v2", { options: { tag: ["production", "v2"] } }],
  ["consul:orders?token=true&tag=false", { options: { token: "true", tag: "false" } }],
  ["consul://a/orders?tls.servername=b&tls=true", { options: { tls: { servername: "b" } } }],
  ["nats://token@a,nats://token@b/orders", { user: { name: "token" }, servers: ["a", "b"] }],
  ["nats://me:pw@a,me:pw@b/orders", { user: { name: "me", password: "pw" }, servers: ["a", "b"] }],
  ["etcd://me:p@ss,word@a/orders", { user: { password: "p@ss,word" }, servers: ["a"] }],
  ["etcd://me@a/orders?auth.password=pw", { user: { name: "me" } }],
  ["redis://a/orders?password=pw", { options: { password: "pw" } }],
  ["consul://me:pw@a/orders", { user: { name: "me" } }],
  ["valkey://a/orders", { scheme: "valkey" }],
  ["valkeys://a/orders", { scheme: "valkeys" }],
  ["jdbc:postgresql://a,b/shop?user=me&password=pw&service=orders", { scheme: "postgresql" }],
  ["jdbc:mysql://a/shop?user=me&password=pw&useSSL=false&service=orders", { options: { user: "me" } }],
] as const)("%s is accepted", ([written, url]) => {
  expect(read(written)).toMatchObject({ url });
});

it.for(["consul://a", "etcd://a", "nats://a", "redis://a", "postgres://a/b", "mysql://a/b", "mongodb://a/b"])(
  "%s accepts tls=false, but not beside an option of TLS",
  (start) => {
    expect(read(`${start}/orders?tls=false`).used).toBe(read(`${start}/orders`).used ?? "accepted");
    expect(read(`${start}/orders?tls=false&tls.servername=a`).shown).toContain("contradict");
  },
);

it.for([
  ["rediss://a/orders?tls=false", "contradicts a scheme"],
  ["postgres://a/b/orders?tls=false&sslmode=require", "contradicts the parameter"],
  ["redis://a,b/orders", "For Sentinel"],
  ["redis://a/orders?db=2", "write the database into the path"],
  ["etcd://a:1/orders,b:2", "a path between its servers"],
  ["etcd://http://a,http://b/orders", "without a scheme of their own"],
  ["redis://a/orders?ssl=true", "has no option ssl"],
  ["redis://a/other?service=orders", "the option service contradicts"],
  ["k8s:shop/orders?labelSelector=app", "not both"],
  ["mdns://a/orders", "both a server and a path"],
  ["ecs://a,b/orders", "only one name"],
] as const)("%s is refused with advice", ([written, advice]) => {
  expect(read(written)).toEqual({ shown: expect.stringContaining(advice) });
});

for (const adapter of adapters) if (adapter.examples[0]?.includes("://")) urlConformance(runner, adapter);

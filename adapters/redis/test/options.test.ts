import { inspect } from "node:util";
import { createClient } from "@redis/client";
import { type RedisDiscoveryOptions, redisDiscovery } from "@rollcall/redis";
import { describe, expect, it } from "vitest";
import { toRedisError } from "../src/failures.js";
import { checkOptions, currentUser } from "../src/options.js";

const SERVICE = { service: "orders" };

describe("the options of redisDiscovery", () => {
  it.each([
    ["redis://10.0.0.4", { host: "10.0.0.4", port: 6379, database: 0, isSecure: false }],
    ["rediss://redis.example:6380/2", { host: "redis.example", port: 6380, database: 2, isSecure: true }],
    ["redis://[::1]:7000/", { host: "::1", port: 7000, database: 0, isSecure: false }],
    ["redis://:p%40ss@a", { host: "a", port: 6379, database: 0, isSecure: false, user: { password: "p@ss" } }],
    ["redis://me@a", { host: "a", port: 6379, database: 0, isSecure: false, user: { username: "me", password: "" } }],
    [
      "redis://me:p@a?family=0",
      { host: "a", port: 6379, database: 0, isSecure: false, user: { username: "me", password: "p" } },
    ],
  ])("contain the server of %s", (url, server) => {
    expect(checkOptions({ ...SERVICE, url }).url).toEqual(server);
  });

  it.each([
    ["url", "must be redis://", { url: "http://me:s3cret@a" }],
    ["a URL with a malformed password", "url must be redis://", { url: "redis://:s3cret%@a" }],
    ["a user without a name and a password", "auth must be", { auth: { password: "" } }],
    ["a URL with a path", "url must be redis://", { url: "redis://:s3cret@a/orders" }],
    ["a misspelt option", "Did you mean url?", { urls: "redis://:s3cret@a" }],
    ["a misspelt user", "Did you mean username?", { auth: { usernme: "me", password: "s3cret" } }],
    ["TLS without a rediss URL", "must be a rediss URL", { tls: { ca: "s3cret" } }],
    ["a client and a URL", "left out with client", { client: clientLike(), url: "redis://:s3cret@a" }],
    ["something else as a client", "client must be", { client: { password: "s3cret" } }],
    ["a service with a brace", "service must be", { service: "a}b" }],
    ["no service", "service must be", { service: undefined }],
    ["a fraction of a millisecond", "ttlMs must be", { ttlMs: 1500.5 }],
  ])("are refused for %s, without a secret in the message", (_, message, options) => {
    const create = () => redisDiscovery({ ...SERVICE, ...options } as unknown as RedisDiscoveryOptions);
    expect(create).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(message) }),
    );
    expect(create).not.toThrow("s3cret");
  });

  it("give the user of the URL, of the option auth, or of its function", async () => {
    const userOf = (more: object) => currentUser(checkOptions({ ...SERVICE, url: "redis://:first@a", ...more }));
    expect(await userOf({})).toEqual({ password: "first" });
    expect(await userOf({ auth: { username: "me", password: "from a file\n" } })).toEqual({
      username: "me",
      password: "from a file",
    });
    expect(await userOf({ auth: async () => ({ password: "second" }) })).toEqual({ password: "second" });
    await expect(userOf({ auth: () => ({}) })).rejects.toMatchObject({ code: "MISCONFIGURED" });
    await expect(userOf({ auth: () => Promise.reject(new Error("no vault")) })).rejects.toThrow("has failed: no vault");
  });
});

describe("an error of a client", () => {
  const asked = { name: "redis(orders)", server: "10.0.0.4:6379", key: "{rollcall:orders}" };

  it("has no secret, which ioredis adds with the command", () => {
    const thrown = Object.assign(new Error("WRONGPASS no"), { command: { name: "auth", args: ["me", "s3cret"] } });
    const error = toRedisError(thrown, asked);
    expect(error).toMatchObject({ code: "UNAUTHENTICATED", retryable: false });
    expect(inspect(error, { depth: 9 })).not.toContain("s3cret");
  });

  it("is worth another attempt while the server loads its data", () => {
    const error = toRedisError(new Error("LOADING Redis is loading the dataset in memory"), asked);
    expect(error).toMatchObject({ code: "UNAVAILABLE", retryable: true });
  });
});

function clientLike() {
  const method = () => {};
  return { duplicate: method, on: method, publish: method, subscribe: method };
}

it("the description of the query has no password of a given client", () => {
  const client = createClient({ url: "redis://me:hush@cache:6379" });
  expect(redisDiscovery({ service: "orders", client }).describeQuery?.()).toMatch(/^Redis at redis:\/\/cache:6379 /);
});

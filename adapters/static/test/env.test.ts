import type { DiscoveryError } from "@rollcall/core";
import { afterEach, describe, expect, it } from "vitest";
import { staticDiscovery } from "../src/index.js";

const env = "ROLLCALL_STATIC_TEST";

describe("an environment variable", () => {
  afterEach(() => {
    delete process.env[env];
  });

  it("an environment variable is read at each lookup, not at construction", async () => {
    const discovery = staticDiscovery({ env, defaultPort: 7337 });
    process.env[env] = "a, b:1";
    expect(await discovery.lookup()).toEqual([
      { host: "a", port: 7337 },
      { host: "b", port: 1 },
    ]);
  });

  it("an empty environment variable is an empty listing", async () => {
    process.env[env] = "";
    expect(await staticDiscovery({ env }).lookup()).toEqual([]);
  });

  it("an environment variable that is not set is a permanent failure", async () => {
    const discovery = staticDiscovery({ env });
    const failure = { code: "MISCONFIGURED", retryable: false, adapter: `static($${env})` };
    await expect(discovery.lookup()).rejects.toMatchObject(failure);
    await expect(discovery.subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(failure);
  });

  it.each([
    ["a b", /\$ROLLCALL_STATIC_TEST\).* is not usable: all entries \(2\) are invalid; entry 1: "a" is not/],
    ['["a:1",', /\$ROLLCALL_STATIC_TEST\).* is not usable: .*JSON/],
  ])("an environment variable without a valid entry is a failure with the reason: %s", async (text, message) => {
    process.env[env] = text;
    const failure = { code: "MISCONFIGURED", message: expect.stringMatching(message) };
    await expect(staticDiscovery({ env }).lookup()).rejects.toMatchObject(failure);
  });

  it("the error for a variable that is not set says how to set it, and that for invalid JSON has its cause", async () => {
    await expect(staticDiscovery({ env }).lookup()).rejects.toThrow(/not set.*host:port/);
    process.env[env] = "{";
    const failure = { adapter: `static($${env})`, cause: expect.any(SyntaxError) };
    await expect(staticDiscovery({ env }).lookup()).rejects.toMatchObject(failure);
  });

  it("an invalid entry of an environment variable is reported with its position", async () => {
    process.env[env] = "a:1 b";
    const problems: DiscoveryError[] = [];
    await staticDiscovery({ env }).lookup({ report: (problem) => problems.push(problem) });
    expect(problems.map(({ message }) => message)).toEqual([
      expect.stringMatching(/^static\(\$ROLLCALL_STATIC_TEST\): entry 2: "b" is not an endpoint/),
    ]);
  });
});

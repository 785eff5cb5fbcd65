import { describe, expect, it } from "vitest";
import {
  checkOptionNames,
  checkTlsNames,
  exponentialBackoff,
  type OptionRules,
  optionRule,
  readOptions,
} from "../src/adapter/index.js";
import {
  debounce,
  fallback,
  type InMemoryDiscovery,
  inMemoryDiscovery,
  merge,
  type ServiceDiscovery,
  type SupervisedDiscovery,
  supervise,
} from "../src/index.js";

interface Options {
  readonly service: string;
  readonly token?: string;
  readonly port?: number;
  readonly mode?: "fast" | "safe";
  readonly waitMs?: number;
}

const RULES: OptionRules<Options> = {
  service: { ...optionRule.text, isRequired: true },
  token: { ...optionRule.text, isSecret: true },
  port: optionRule.port,
  mode: optionRule.oneOf("fast", "safe"),
  waitMs: optionRule.between(1, 1000),
};

const read = (given: unknown) => readOptions("test", given as Options, RULES, { waitMs: 50 });
const refusal = (message: string | RegExp) =>
  expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringMatching(message) });

describe("options", () => {
  it("missing and undefined options get their defaults", () => {
    expect(read({ service: "a", port: undefined, waitMs: undefined })).toEqual({ service: "a", waitMs: 50 });
    expect(read({ service: "a", port: 1, waitMs: 7 })).toEqual({ service: "a", port: 1, waitMs: 7 });
  });

  it("inherited and computed options are read", () => {
    const given = Object.create({ service: "a" }, { port: { get: () => 7, enumerable: true } });
    expect(read(given)).toEqual({ service: "a", port: 7, waitMs: 50 });
  });

  it.each([
    [{}, "test: service must be a string that is not empty, not undefined."],
    [{ service: "a", port: 0 }, "test: port must be a whole number from 1 to 65535, not 0."],
    [{ service: "a", port: null }, "test: port must be a whole number from 1 to 65535, not null."],
    [{ service: "a", port: 7n }, "test: port must be a whole number from 1 to 65535, not 7."],
    [{ service: "a", mode: "slow" }, 'test: mode must be "fast" or "safe", not "slow".'],
    [{ service: "a", waitMs: Number.NaN }, "test: waitMs must be a number from 1 to 1000, not NaN."],
  ])("an option that breaks its rule is named in the error: %o", (given, message) => {
    expect(() => read(given)).toThrow(refusal(`^${message.replace(/[.]/g, "\\.")}$`));
  });

  it("the value of a secret option is not shown", () => {
    expect(() => read({ service: "a", token: ["hunter2"] })).toThrow(refusal(/^test: token must be [^2]*$/));
  });

  it("an unknown option is rejected with the nearest valid name", () => {
    const message = "test has no option sevice; it has service, token, port, mode, waitMs. Did you mean service?";
    expect(() => read({ service: "a", sevice: "b" })).toThrow(refusal(message.replace(/[.?]/g, "\\$&")));
    expect(() => read({ service: "a", flavour: 1 })).toThrow(refusal(/no option flavour; it has service, .*waitMs\.$/));
  });

  it("undefined unknown options, a clock and a random source are accepted", () => {
    const given = { service: "a", sevice: undefined, clock: {}, random: Math.random };
    expect(read(given)).toEqual({ service: "a", waitMs: 50 });
  });

  it.each(["orders", ["orders"], 7])("%j is rejected instead of an object with options", (given) => {
    expect(() => read(given)).toThrow(refusal(/^test: expected an object with options \(service, /));
  });

  it("nested options can be checked by name", () => {
    const check = () => checkOptionNames("test: tls", { cert: "", kee: "" }, ["cert", "key"]);
    expect(check).toThrow(refusal("^test: tls has no option kee; it has cert, key. Did you mean key\\?$"));
  });
});

describe("options of combinators and helpers", () => {
  const source = () => inMemoryDiscovery(["a:1"]);

  it.each<[string, (options: object) => unknown]>([
    ["supervise has no option onchange; .*Did you mean onChange", (options) => supervise(source(), options)],
    ["merge has no option settle; .*Did you mean settleMs", (options) => merge([source()], options)],
    ["fallback has no option patience; .*Did you mean patienceMs", (options) => fallback([source()], options)],
    ["debounce has no option maxWait; .*Did you mean maxWaitMs", (options) => debounce(source(), 1, options)],
    ["exponentialBackoff has no option maxMS; .*Did you mean maxMs", (options) => exponentialBackoff(options as never)],
    ["inMemoryDiscovery has no option port; .*Did you mean defaultPort", (options) => inMemoryDiscovery([], options)],
  ])("an unknown option is rejected: %s", (message, make) => {
    const [, name = ""] = /option (\w+)/.exec(message) ?? [];
    expect(() => make({ [name]: 1 })).toThrow(refusal(`^${message}`));
  });

  it("a combinator can be the callback of Array.map()", () => {
    const made = [["a:1"], ["b:1"]].map(inMemoryDiscovery as () => InMemoryDiscovery);
    expect(made.map(supervise as (discovery: ServiceDiscovery) => SupervisedDiscovery)).toHaveLength(2);
  });

  it("merge() and fallback() pass the options of supervise() on to their sources", () => {
    const options = { firstListingMs: 7, onChange: () => {}, settleMs: 1 };
    expect(merge([source()], options).sources).toHaveLength(1);
  });
});

it("documented and other valid TLS options are accepted", () => {
  const tls = { ca: "x", cert: "x", key: "x", passphrase: "x", servername: "x", minVersion: "TLSv1.3" };
  expect(() => checkTlsNames("consulDiscovery: tls", tls)).not.toThrow();
});

it("an unknown TLS option is rejected with the nearest valid name and without its value", () => {
  expect(() => checkTlsNames("consulDiscovery: tls", { certFile: "s3cret" })).toThrow(
    "consulDiscovery: tls has no option certFile; it has ca, cert, key, passphrase, servername. Did you mean cert?",
  );
});

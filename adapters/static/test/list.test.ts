import { describe, expect, it, vi } from "vitest";
import { staticDiscovery } from "../src/index.js";

describe("a list in the program", () => {
  it("a list may have strings and instances, and duplicates are removed", async () => {
    const discovery = staticDiscovery(["a:7337", { host: "b", port: 7337, id: "b1" }, "a:7337"]);
    expect(await discovery.lookup()).toEqual([
      { host: "a", port: 7337 },
      { host: "b", port: 7337, id: "b1" },
    ]);
  });

  it("a list may omit the port if there is a default", async () => {
    expect(await staticDiscovery(["a", "b:1"], { defaultPort: 7337 }).lookup()).toEqual([
      { host: "a", port: 7337 },
      { host: "b", port: 1 },
    ]);
  });

  it("a list may be empty", async () => {
    expect(await staticDiscovery([]).lookup()).toEqual([]);
  });

  it("a list is copied, so that later changes of the array have no effect", async () => {
    const written = ["a:1"];
    const discovery = staticDiscovery(written);
    written.push("b:2");
    expect(await discovery.lookup()).toEqual([{ host: "a", port: 1 }]);
  });

  it.each([
    [["a:1", "b"], 'staticDiscovery: instances[1]: "b" is not an endpoint'],
    [["a:99999"], 'instances[0]: "a:99999" is not an endpoint'],
    [[{ host: "a b", port: 1 }], "a b"],
    [[{ host: "a", port: 0 }], "instances[0]"],
    [[null as never], "instances[0]"],
  ])("a list with an invalid entry throws at construction: %j", (written, message) => {
    expect(() => staticDiscovery(written)).toThrow(
      expect.objectContaining({ code: "INVALID_ENDPOINT", message: expect.stringContaining(message) }),
    );
  });

  it("a list determines the name of the discovery, which is shortened", () => {
    expect(staticDiscovery(["a:1", { host: "::1", port: 2 }]).name).toBe("static(a:1, [::1]:2)");
    expect(staticDiscovery(["a:1", "b:2", "c:3", "d:4"]).name).toBe("static(a:1, b:2, 2 more)");
  });
});

it("a list ignores options for files, and the other arguments of Array.map", () => {
  const make = staticDiscovery as (...args: unknown[]) => unknown;
  expect(() => make(["a:1"], { pollMs: 1000, clock: {} })).not.toThrow();
  expect([["a:1"], ["b:1"]].map(make)).toHaveLength(2);
});

describe("invalid options", () => {
  it.each<[string, unknown, unknown?]>([
    ["defaultPort", ["a"], { defaultPort: 0 }],
    ["defaultPort", { file: "nodes", defaultPort: 70_000 }],
    ["file or env", {}],
    ["file or env", { file: "nodes", env: "NODES" }],
    ["file", { file: "" }],
    ["file", { file: 7 }],
    ["env", { env: "A=B" }],
    ["format", { file: "nodes", format: "toml" }],
    ["pollMs", { file: "nodes", pollMs: 0 }],
    ["settleMs", { file: "nodes", settleMs: Number.POSITIVE_INFINITY }],
    ["pollMs", { env: "NODES", pollMs: 1000 }],
    ["Did you mean file?", { fil: "nodes" }],
    ["Did you mean defaultPort?", ["a:1"], { defaultport: 1 }],
    ["a list of instances", "a:7337"],
    ["a list of instances", undefined],
  ])("an invalid option throws INVALID_OPTION with '%s': %j", (option, what, options) => {
    const make = staticDiscovery as (...args: unknown[]) => unknown;
    expect(() => make(what, options)).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(option) }),
    );
  });
});

it.each([
  [{ file: 7 }, /staticDiscovery: file .*a path/],
  [{ env: " " }, /env .*name of a variable/],
  [{}, /file or env .*not both/],
  [{ file: "a/*/nodes" }, /file .*only in its last part/],
  [{ file: "*[z-a]" }, /file .*invalid range/],
  [{ file: "nodes", pollMs: -1 }, /pollMs .*above 0/],
  [{ file: "nodes", maxBytes: 0 }, /maxBytes/],
  [{ file: "nodes", maxBytes: 2 ** 28 + 1 }, /maxBytes/],
  [{ env: "NODES", format: "json" }, /format .*left out with env/],
  [{ env: "NODES", settleMs: 1 }, /settleMs .*left out with env/],
  [{ env: "NODES", maxBytes: 1 }, /maxBytes .*left out with env/],
  [null, /a list of instances/],
])("the error for the options %j says what is allowed", (options, advice) => {
  expect(() => staticDiscovery(options as never)).toThrow(advice);
});

it.each([{ format: "auto" }, { maxBytes: 1 }, { maxBytes: 2 ** 28 }, { settleMs: 0.5 }, { env: undefined }])(
  "a file may have the options %j",
  (options) => expect(staticDiscovery({ file: "nodes ", ...options } as never).name).toBe("static(nodes )"),
);

it("a misspelt field of an instance in the program is reported", async () => {
  const report = vi.fn();
  const written = { host: "a", port: 1, wieght: 5 };
  await staticDiscovery([written]).lookup({ report });
  expect(report.mock.calls).toMatchObject([[{ message: expect.stringMatching(/wieght.*weight/) }]]);
});

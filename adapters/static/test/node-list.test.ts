import { type DiscoveryError, formatEndpoint, type InstanceLike, type ServiceInstance } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { looksLikeJson, parseJson, parseLines, parseWords, readable } from "../src/node-list.js";

describe("lines", () => {
  it("lines are numbered as in the file, including comments and blank lines", () => {
    const text = "# the first three\n\na:1  # near the door\n\t b:2\r\n#c:3\n[::1]:4";
    expect(parseLines(text)).toEqual([
      { entry: "a:1", where: "line 3" },
      { entry: "b:2", where: "line 4" },
      { entry: "[::1]:4", where: "line 6" },
    ]);
  });

  it("a text with only comments has no entries", () => {
    expect(parseLines("# no nodes yet\n")).toEqual([]);
  });
});

describe("lenient parsing", () => {
  const entriesOf = (written: readonly { entry: unknown }[]) =>
    written.map(({ entry }) => (typeof entry === "string" ? entry : formatEndpoint(entry as ServiceInstance)));

  it.each([
    ["with commas", "10.0.0.7:7337, 10.0.0.8:7400,\n"],
    ["with semicolons", "10.0.0.7:7337;10.0.0.8:7400"],
    ["with blanks", "10.0.0.7:7337  10.0.0.8:7400"],
    ["in one pair of quotation marks", '"10.0.0.7:7337,10.0.0.8:7400"'],
    ["in quotation marks, each", "'10.0.0.7:7337', \u201c10.0.0.8:7400\u201d"],
    ["with invisible characters", "\uFEFF10.0.0.7:7337\u200B, 10.0.0.8:7400\0"],
    ["with line breaks of old Macs", "10.0.0.7:7337\r10.0.0.8:7400\r"],
    ["with ports in a separate column", "10.0.0.7,7337\n10.0.0.8,7400"],
    ["with ports after a blank", "10.0.0.7 7337\n10.0.0.8\t7400"],
  ])("entries are read %s", (_, text) => {
    const expected = ["10.0.0.7:7337", "10.0.0.8:7400"];
    expect(entriesOf(parseLines(text))).toEqual(expected);
    expect(entriesOf(parseWords(text))).toEqual(expected);
  });

  it("IPv6 addresses may have the port in a separate column", () => {
    expect(entriesOf(parseLines("fd00::7,7337\n[fd00::8];7400"))).toEqual(["[fd00::7]:7337", "[fd00::8]:7400"]);
  });

  it("a variable may be JSON, in quotation marks or not", () => {
    expect(entriesOf(parseWords('["a:1", "b:2"]'))).toEqual(["a:1", "b:2"]);
    expect(entriesOf(parseWords(`'["a:1", "b:2"]'`))).toEqual(["a:1", "b:2"]);
  });

  it.each([
    ["a:1,2", ["a:1", "2"]],
    ["a:,2", ["a:", "2"]],
    ["a,1,2", ["a:1", "2"]],
    ["a1,1b,b1", ["a1", "1b", "b1"]],
    ["web-1   80", ["web-1:80"]],
  ])("a number is a port only after a host without one: %j has %j", (text, expected) => {
    expect([entriesOf(parseLines(text)), entriesOf(parseWords(text))]).toEqual([expected, expected]);
  });

  it.each(["my node 80", "node 80 old", "a:1 is old", "a:1 :2"])("the line %j is one invalid entry", (text) => {
    expect(entriesOf(parseLines(text))).toEqual([text]);
  });

  it("a variable with one line is never a table, and the lines of a table are numbered", () => {
    expect(entriesOf(parseWords("host,port"))).toEqual(["host", "port"]);
    expect(parseWords("host,port\r\na,1")).toMatchObject([{ entry: "a:1", where: "line 2" }]);
    expect(parseWords("x\na,b\nc,d").at(-1)?.where).toBe("line 2");
  });

  it("a sentence is one invalid entry", () => {
    expect(entriesOf(parseLines("server node-1 weight 5"))).toEqual(["server node-1 weight 5"]);
  });
});

describe("words", () => {
  it("words are separated by commas, blanks, line breaks or several of them", () => {
    expect(parseWords(" a:1, b:2  c:3,\n[fe80::1%eth0]:4 ,").map(({ entry }) => entry)).toEqual([
      "a:1",
      "b:2",
      "c:3",
      "[fe80::1%eth0]:4",
    ]);
  });

  it("words are counted from one", () => {
    expect(parseWords("a:1,b:2")[1]?.where).toBe("entry 2");
  });
});

describe("JSON", () => {
  const instance = { host: "b", port: 2, id: "x" };

  it("JSON may be an array of strings and instances", () => {
    expect(parseJson(JSON.stringify(["a:1", instance]))).toEqual([
      { entry: "a:1", where: "instances[0]" },
      { entry: instance, where: "instances[1]" },
    ]);
  });

  it("JSON may be an object with an array of instances", () => {
    expect(parseJson(JSON.stringify({ instances: ["a:1"] }))).toEqual([{ entry: "a:1", where: "instances[0]" }]);
  });

  it.each(["", "nul", "[1,", "{}", "7", '{"instances":{}}'])("the JSON %j is rejected", (text) => {
    expect(() => parseJson(text)).toThrow();
  });

  it.each([
    ['["a:1"]', true],
    ["[]", true],
    ["[", true],
    ['\n { "instances"', true],
    ["[\n  {", true],
    ["[::1]:7337", false],
    ["[fe80::1]:7337\n", false],
    [" null \n", true],
    ["null-1", false],
    ["a:1 # {", false],
    ["a:1", false],
    ["", false],
  ])("whether %j looks like JSON is %j", (text, expected) => {
    expect(looksLikeJson(text)).toBe(expected);
  });
});

describe("invalid entries", () => {
  function read(entry: unknown, defaultPort?: number) {
    const problems: DiscoveryError[] = [];
    const options = { name: "static(nodes)", ...(defaultPort === undefined ? {} : { defaultPort }) };
    const instances = readable([{ entry: entry as InstanceLike, where: "line 3" }], options, (problem) =>
      problems.push(problem),
    );
    return { instances, problems };
  }

  it.each(["a", "a:0", "a:65536", "a:b:c", ":7337", "[::1", { host: "a" }, { host: "", port: 1 }, null, 7])(
    "an entry such as %j is left out and reported with its position",
    (entry) => {
      const { instances, problems } = read(entry);
      expect(instances).toEqual([]);
      expect(problems).toMatchObject([{ code: "MALFORMED_RECORD", adapter: "static(nodes)" }]);
      expect(problems[0]?.message).toMatch(/^static\(nodes\): line 3: .+/);
    },
  );

  it("an entry without a port is invalid, unless there is a default port", () => {
    expect(read("a").instances).toEqual([]);
    expect(read("a", 7337)).toEqual({ instances: [{ host: "a", port: 7337 }], problems: [] });
  });
});

// The format is that of <file_sd_config> in Prometheus' configuration reference.
describe("a file_sd file of Prometheus", () => {
  it("gives an instance for each target, with the labels as metadata", () => {
    const text = '[{"targets":["10.0.0.7:1","orders-2"],"labels":{"zone":"b"}},{"targets":[]}]';
    expect(parseJson(text, 7337).map(({ entry }) => entry)).toEqual([
      { host: "10.0.0.7", port: 1, metadata: { zone: "b" } },
      { host: "orders-2", port: 7337, metadata: { zone: "b" } },
    ]);
  });

  it.each(["- targets:\n  - 10.0.0.7:7337\n", "- {targets: [a:1, b:1, c:1]}"])(
    "is not read as lines or words, which would be taken for hosts: %j",
    (text) => {
      expect(() => parseLines(text)).toThrow("YAML");
      expect(() => parseWords(text)).toThrow("YAML");
    },
  );
});

import { describe, expect, it } from "vitest";
import { looksLikeYaml } from "../src/formats/yaml-list.js";
import { looksCutOff } from "../src/list-file.js";
import { read } from "./read-file.js";

// What Prometheus accepts and refuses is the verdict of `promtool check config` 2.42. The first files have the shapes
// of those in its discovery/file/fixtures.
describe("file_sd", () => {
  it.each([
    [
      "a.yml",
      "# nodes\n- targets: ['a:1', \"b:2\"]\n  labels:\n    zone: x\n\n- targets: ['c.example']\n",
      "a:1 b:2 c.example:7337",
    ],
    [
      "a.json",
      '[\n\t{"targets": ["a:1"], "labels": {"zone": "x"}},\n\t{"targets": ["c.example"]}\n]\n',
      "a:1 c.example:7337",
    ],
    ["a.YAML", "---\r\n- labels:\r\n  targets:\r\n  - a:1 # first\r\n  - '[fd00::9]:2'\r\n---\r\n", "a:1 [fd00::9]:2"],
    ["a.yml", "- targets: [a:1]\r- targets: [b:2]\r", "a:1 b:2"],
    ["a.yml", "- {targets: [a:1, b:2, c:3], labels: {zone: x}}\n", "a:1 b:2 c:3"],
    ["a.yml", "[{targets: [a:1, b:2]}]\n", "a:1 b:2"],
    ["a.yml", '[{"targets": ["a:1"]}] # generated\n', "a:1"],
    ["a.yml", "- &first {targets: [a:1]}\n- <<: *first\n", "a:1"],
    ["a.yml", "- targets:\n- labels: {zone: x}\n- {}\n", ""],
    ["a.yml", "- targets:\u00a0[a:1]\n", "a:1"],
    ["a.yml", "# none\n", ""],
    ["a.yml", "---\n", ""],
    ["a.yml", "~\n", ""],
    ["nodes", "- {targets: [a:1, b:2, c:3]}\n", "a:1 b:2 c:3"],
    ["nodes", "null\n", ""],
    ["a.json", "null\n", ""],
    ["a.json", '[{"labels":{"zone":"x"}},{}]', ""],
    ["a.json", '[{"Targets":["a:1"],"Labels":{"zone":"x"}}]', "a:1"],
  ])("the file %s with %j lists %j", async (name, text, listed) => {
    expect(await read(name, text)).toMatchObject({ listed, problems: [] });
  });

  it.each([
    ["a.yml", "- targets: ['a:1']\n\n- null\n", "is null"],
    ["a.json", '[{"targets": ["a:1"]}, null]', "is null"],
    ["a.json", '[{"target": ["a:1"]}]', 'no group with "targets"'],
    ["a.yml", "- targets: [a:1]\n  zone: x\n", "unknown field zone"],
    ["a.yml", "- targets: [a:1]\n  targets: [b:2]\n", "line 2"],
    ["a.yml", "- targets: [a:1\n", "line"],
    ["a.yml", "- targets: a:1\n", "must be a list"],
    ["a.yml", "- targets: [a:1]\n  labels: zone=x\n", "must be names with values"],
    ["a.yml", "Nodes\n- targets: [a:1]\n", "line"],
    ["a.yml", "targets: [a:1]\n", "must be an array"],
  ])("the file %s with %j is refused", async (name, text, why) => {
    await expect(read(name, text)).rejects.toMatchObject({
      code: "MISCONFIGURED",
      message: expect.stringContaining(why),
    });
  });

  it("a second YAML document, which Prometheus would ignore, is refused", async () => {
    await expect(read("a.yml", "- targets: [a:1]\n---\n- targets: [b:2]\n")).rejects.toThrow("several YAML documents");
  });

  it("labels in YAML stay as they are written", async () => {
    const { listing } = await read(
      "a.yml",
      "- targets: [a:1]\n  labels: {version: 1.10, rack: 007, country: no, old: ~}\n",
    );
    expect(listing[0]?.metadata).toEqual({ version: "1.10", rack: "007", country: "no" });
  });
});

it("YAML can have strings and instances, as JSON can", async () => {
  const { listed } = await read("nodes", "instances:\n- a:1\n- {host: b, port: 2}\n", { format: "yaml" });
  expect(listed).toBe("a:1 b:2");
});

it.each(["a:1\nb:2 # targets: two\n", "[::1]:1\nb:2\n", '["a:1", "b:2"]'])(
  "a file that is named like YAML can contain %j",
  async (text) => expect((await read("nodes.yml", text)).listing).toHaveLength(2),
);

describe("a table", () => {
  it.each([
    "host,port\n10.0.0.7,7400\nb,\n",
    '"Port";"IP address"\r\n7400;"10.0.0.7"\r\n;\r\n;b\r\n',
    "HOST      PORT\n10.0.0.7  7400\nb\n",
    'name,note,ip,port\ndb-1,"old, #2",10.0.0.7,7400\ndb-2,,b,7337 # new\n',
    "server\tport\n10.0.0.7\t7400\nserver\tport\nb\t7337\n",
    "# nodes\naddress\n10.0.0.7:7400\nb\n",
  ])("is read by its header row: %j", async (text) => {
    expect(await read("nodes.csv", text)).toMatchObject({ listed: "10.0.0.7:7400 b:7337", problems: [] });
  });

  it.each([
    ["Nodes\nhost,port\n10.0.0.7,7400\n", "line 1"],
    ["Rechner;Anschluss\n10.0.0.7;7400\n", "line 1"],
    ["host,port\n10.0.0.7,7400\n10.0.0.8,7400,b\n", "line 3"],
    ["host,port\n10.0.0.7,7400\n10.0.0.8,http\n", "line 3"],
  ])("%j has a row that is reported, and not listed", async (text, where) => {
    expect(await read("nodes.csv", text)).toMatchObject({
      listed: "10.0.0.7:7400",
      problems: [expect.stringContaining(where)],
    });
  });

  it("is refused if a quotation mark is not closed, after which a word would be taken for a host", async () => {
    await expect(read("nodes.csv", 'host,port,note\na,1,"very\nold\n')).rejects.toThrow("line 2 has a quotation mark");
  });

  it("is refused if its header does not tell which column has the host", async () => {
    await expect(read("nodes.csv", "a,b,port\nx,y,1\n")).rejects.toThrow("no column host");
  });

  it.each(["alpha,beta\ngamma,delta\n", "alpha,beta\n10.0.0.7:1,10.0.0.8:1\n", "server\nnode\nname\nhost\n"])(
    "is not seen in the list of names %j",
    async (text) => expect((await read("nodes", text)).listing).toHaveLength(4),
  );
});

it.each([
  ["a.yml", "- host: a\n- host: b\n  port: 2\n- host: '::1'\n  port:\n"],
  ["a.json", '[{ "host": "a" }, { "host": "b", "port": 2 }, { "host": "::1", "port": null }]'],
])("an entry of %s with a host and no port gets the default port", async (name, text) => {
  expect(await read(name, text)).toMatchObject({ listed: "a:7337 b:2 [::1]:7337", problems: [] });
});

describe("the choice of the format", () => {
  it.each([
    ["nodes", "a:1\n \t", false],
    ["nodes", "a:1\r", false],
    ["nodes", "a:1\nb:1 ", true],
    ["nodes", '["a:1"]', false],
    ["nodes", '["a:1",\n', true],
    ["nodes.json.txt", "a:1\n", false],
    ["nodes.yaml", '["a:1",\n', false],
    ["nodes.yaml.txt", '["a:1",\n', true],
    ["nodes.yml", '["a:1"]', false],
  ])("whether the file %s with %j looks truncated is %s", (file, text, expected) => {
    expect(looksCutOff(text, { name: "static", file })).toBe(expected);
  });

  it.each([
    ["# nodes\n\n- a:1", true, true],
    ['title\n  - "targets":[a:1]', true, true],
    ["title\n'targets':", true, true],
    ["[{labels: {}, 'targets':[a:1]}]", true, true],
    ["{targets: [a:1]}", true, true],
    ["instances:\n- a:1", false, true],
    ["'instances': [a:1]", false, true],
    ["instances:", false, true],
    ["%YAML 1.2", false, true],
    ["null", false, true],
    ["[ 'a:1' ]", false, true],
    ["[]", false, true],
    ["null-1", false, false],
    ["targets:1", false, false],
    ["a:1 - b:1", false, false],
    ["a.example: 1", false, false],
    ["[::1]:1 {", false, false],
    ["host,note\na,my targets: all", false, false],
  ])("whether %j is YAML is %s, and %s in a file that is named so", (text, anywhere, ifNamed) => {
    expect([looksLikeYaml(text), looksLikeYaml(text, true)]).toEqual([anywhere, ifNamed]);
  });

  it("JSON may have non-breaking blanks, as in a text that was copied from a web page", async () => {
    expect((await read("a.json", '["a:1",\u00a0"b:2"]')).listed).toBe("a:1 b:2");
  });

  it("the option format overrides the name of the file", async () => {
    expect((await read("a.json", "a:1\n", { format: "lines" })).listed).toBe("a:1");
  });

  it.each([
    ["- a:1\n- host: b\n  host: c\n", /unique at line 3, column 3$/],
    ["- a:1\n- [b:1]]\n", /[^\n] at line 2, column 8$/],
  ])("the error for the YAML %j has its position, and later errors still have stack traces", async (text, message) => {
    const { stackTraceLimit } = Error;
    await expect(read("a.yml", text)).rejects.toMatchObject({
      adapter: expect.stringContaining("a.yml"),
      message: expect.stringMatching(message),
      cause: expect.any(SyntaxError),
    });
    expect(Error.stackTraceLimit).toBe(stackTraceLimit);
  });
});

import { resolve } from "node:path";
import { discoveryFromUrl, formatEndpoint } from "@rollcall/core";
import { expect, it } from "vitest";
import { staticAdapter, staticDiscovery } from "../src/index.js";

const hosts = (count: number) => Array.from({ length: count }, (_, index) => `a:${index + 1}`);

it.each([
  ["static:a:1,b:2", "a fixed list (a:1, b:2) for the nodes"],
  ["static:a?defaultPort=7337", "a fixed list (a:7337) for the nodes, with the default port 7337"],
  [`static:${hosts(11)}`, `a fixed list (${hosts(10).join(", ")}, 1 more) for the nodes`],
  ["static:?env=NODES", "the environment variable NODES for the nodes"],
  ["static:?file=nodes.txt", `the file ${resolve("nodes.txt")} for the nodes`],
  ["static:?file=*.yml", `the files ${resolve("*.yml")} for the nodes`],
])("the discovery of %s describes what it reads", (url, description) => {
  expect(discoveryFromUrl(url, [staticAdapter]).describeQuery?.()).toBe(description);
});

it("an empty list is described as empty", () => {
  expect(staticDiscovery([]).describeQuery?.()).toContain("(empty)");
});

it("the examples of the adapter are valid, and its hint for an empty listing names the cause", async () => {
  const [list, file] = staticAdapter.examples.map((url) => discoveryFromUrl(url, [staticAdapter]));
  expect((await list?.lookup())?.map(formatEndpoint)).toEqual(["10.0.0.7:7000", "10.0.0.8:7000"]);
  expect(file?.name).toBe("static(nodes.txt)");
  expect(staticAdapter.whenEmpty).toContain("no entries");
});

it("a URL whose list has only commas is refused, and is not taken for an empty list", () => {
  expect(() => discoveryFromUrl("static:,", [staticAdapter])).toThrow("is not an endpoint");
});

it.each([
  ["nodes", 100, 3000],
  ["nodes", 400, 8000],
  ["*.yml", 400, 8000],
])("a lookup of %s with a settleMs of %i may take %i ms", (file, settleMs, timeoutMs) => {
  expect(staticDiscovery({ file, settleMs }).timeoutMs).toBe(timeoutMs);
});

import { type AdapterDescription, defineDiscovery } from "@rollcall/core";
import { expect, it } from "vitest";
import { urlConformance } from "../src/index.js";

it("each case rejects a description that takes the first server, ignores parameters and quotes the URL", async () => {
  const careless: AdapterDescription = {
    schemes: ["careless"],
    examples: ["careless://registry/orders"],
    discovery: ({ query, servers }) =>
      defineDiscovery({ name: `careless(${query})`, lookup: () => fetch(`http://${servers[0]}`).then(() => []) }),
  };
  const results: Promise<unknown>[] = [];
  urlConformance(
    { describe: (_, body) => body(), it: (_, body) => results.push(body().catch(String)), after: () => {} },
    careless,
  );
  expect(await Promise.all(results)).toEqual([
    expect.stringContaining("server 2 of 2 was never asked"),
    expect.stringContaining("withParts()"),
    expect.stringContaining("shows the parameter token"),
  ]);
});

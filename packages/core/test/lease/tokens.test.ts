import { expect, it } from "vitest";
import { inMemoryLease, nextToken } from "../../src/lease/index.js";

const at = (year: number) => Date.UTC(year, 0);

it("the scale of tokens stays the same, because registries and storages keep them", () => {
  expect([nextToken(at(2030)), nextToken(at(2030) + 100)]).toEqual([3_184_560_000, 3_184_560_001]);
});

it("a token is above the seconds since 1970, which registries may have stored", () => {
  expect(nextToken(at(2026))).toBeGreaterThan(at(2026) / 1_000);
});

it.for([1970, 2026, 2100])("a clock that shows the year %i continues the stored token", (year) => {
  expect(nextToken(at(year), 4_000_000_000)).toBe(4_000_000_001);
});

it("no clock gives a token that is too high for a fence", () => {
  for (let year = 2026; year < 2100; year++) expect(nextToken(at(year))).toBeLessThan(2 ** 33 - 1e8);
});

it("the tokens of a lease in memory grow from one store to the next", async () => {
  let last = 0;
  for (let store = 0; store < 3; store++) {
    await using lease = inMemoryLease();
    const token = (await lease.acquire("billing", { owner: "a" }))?.token ?? 0;
    expect(token).toBeGreaterThan(last);
    last = token;
  }
});

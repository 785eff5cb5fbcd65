import { describe, expect, it } from "vitest";
import { nearestNames } from "../src/adapter/index.js";

const NAMES = ["name", "port", "servers", "searchDomains", "timeoutMs", "pollMs", "maxPollMs", "url"];

describe("nearest names", () => {
  it.each([
    ["sevrers", "servers"],
    ["server", "servers"],
    ["nameServers", "servers"],
    ["searchdomains", "searchDomains"],
    ["domains", "searchDomains"],
    ["timeout", "timeoutMs"],
    ["tiemoutMS", "timeoutMs"],
    ["polMs", "pollMs"],
    ["urls", "url"],
  ])("the nearest name to %s is %s", (typed, name) => {
    expect(nearestNames(typed, NAMES)[0]).toBe(name);
  });

  it.each(["flavour", "x", "", "z9"])("there is no name near %j", (typed) => {
    expect(nearestNames(typed, ["port", "servers", "url"])).toEqual([]);
  });
});

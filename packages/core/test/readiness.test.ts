import { expect, it } from "vitest";
import { isReady, normalizeListing } from "../src/adapter/index.js";

it("an instance is not ready only with false, no, off or 0, in any case and with spaces around it", () => {
  const unready = ["false", "No", " OFF ", "0"];
  const others = ["true", "", "falsely", "not", "10", "x false", "off x"];
  const values = [...unready, ...others].filter((ready) => !isReady({ host: "a", port: 1, metadata: { ready } }));
  expect(values).toEqual(unready);
});

it("of entries with one address, a ready one is listed, and among equals one with an id", () => {
  const worstFirst = [
    { host: "a", port: 1, metadata: { ready: "false" } },
    { host: "a", port: 1, id: "one", metadata: { ready: "false" } },
    { host: "a", port: 1 },
    { host: "a", port: 1, id: "two" },
  ];
  for (const [at, best] of worstFirst.entries()) {
    expect(normalizeListing([...worstFirst.slice(0, at + 1), ...worstFirst.slice(0, 1)], { name: "x" })).toEqual([
      best,
    ]);
  }
});

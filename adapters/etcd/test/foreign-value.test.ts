import { expect, it } from "vitest";
import { valuesOn } from "../src/values.js";

it("a key that another program has written is an error, and not a missing value", async () => {
  const values = valuesOn("etcd", { ask: async () => ({ value: "foreign" }) } as never, (key) => `/shop/${key}`);
  await expect(values.read("record", { signal: new AbortController().signal } as never)).rejects.toMatchObject({
    code: "INVALID_RESPONSE",
    message: expect.stringContaining("/shop/record has no version"),
  });
});

import { expect, it } from "vitest";
import { requireSameVersion, SYSTEM_VERSION, VERSION } from "../src/internal.js";

it("a system of another version is refused with the names and versions of both packages", () => {
  expect(() => requireSameVersion("@rollcall/topics", { [SYSTEM_VERSION]: "0.0.7" })).toThrow(
    expect.objectContaining({
      code: "INVALID_OPTION",
      message: expect.stringContaining(`@rollcall/topics ${VERSION} does not work with @rollcall/cluster 0.0.7.`),
    }),
  );
});

it.each([{ [SYSTEM_VERSION]: VERSION }, {}, undefined])("%o is not refused for its version", (system) => {
  expect(() => requireSameVersion("@rollcall/topics", system)).not.toThrow();
});

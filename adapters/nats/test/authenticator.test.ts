import { inspect } from "node:util";
import { expect, it } from "vitest";
import { authenticatorOf } from "../src/bus/authenticator.js";

it("a function that returns no token is reported, and may be asked again", async () => {
  await expect(authenticatorOf({ token: () => undefined as never }, "nats")).rejects.toMatchObject({
    code: "MISCONFIGURED",
    retryable: true,
    message: expect.stringContaining("auth.token did not return a string"),
  });
});

it("an invalid seed is refused before the connection, and the error does not quote it", async () => {
  const error = await authenticatorOf({ nkey: "not-a-seed" }, "nats").catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: "MISCONFIGURED", retryable: false });
  expect(inspect(error)).not.toContain("not-a-seed");
});

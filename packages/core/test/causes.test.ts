import { expect, it } from "vitest";
import { toDiscoveryError } from "../src/adapter/index.js";
import { DiscoveryError } from "../src/index.js";
import { describeWithCauses } from "../src/text/causes.js";

const chain = (message: string, cause?: unknown) => new Error(message, { cause });
const explained = (cause: Error) => new DiscoveryError("UNAVAILABLE", "No reply. Start it.", { adapter: "a", cause });

it.each([
  [chain("one.", chain("two", "three")), "one, caused by two, caused by three"],
  [chain("one: two", chain("two", "three")), "one: two, caused by three"],
  [
    chain("one", new AggregateError([chain("two", "four"), chain("three")])),
    "one, caused by two; three, caused by four",
  ],
  [chain("one", "https://ada:hunter2@example.org/?token=abc"), "one, caused by https://…@example.org/?token=…"],
  [explained(chain("one")), "No reply. Start it."],
  [explained(chain("one", "two")), "No reply. Start it, caused by two"],
  [toDiscoveryError(chain("one", "two"), "mine"), "mine: one, caused by two"],
])("%s is described with its causes as %j", (error, text) => {
  expect(describeWithCauses(error)).toBe(text);
});

it("an error is described although its causes form a cycle, or cannot be read", () => {
  const cycle = chain("one");
  cycle.cause = chain("two", cycle);
  expect(describeWithCauses(cycle)).toBe("one, caused by two");
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  expect(describeWithCauses(chain("one", proxy))).toBe("one, caused by something that cannot be read");
});

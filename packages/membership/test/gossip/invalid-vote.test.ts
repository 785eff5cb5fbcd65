import { expect, it } from "vitest";
import { decodeGossip, encodeGossip } from "../../src/gossip/gossip-codec.js";

it.each([[null], ["a"], [["a", 7]]])("a vote whose earlier candidates are %j is refused", (earlier) => {
  const bytes = encodeGossip({ kind: "vote", number: 1, granted: true, earlier: earlier as never, lastUpNumber: 0 });
  expect(() => decodeGossip(bytes, () => expect.unreachable())).toThrow("node ids must be strings");
});

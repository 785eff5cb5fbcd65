import { decodeView, encodeView, type ServerView } from "../../../../packages/membership/src/clients/client-codec.js";
import { UniqueNode } from "../../../../packages/membership/src/members/node.js";
import type { Target } from "../lib/target.ts";

const toNode = (id: string, host: string, port: number) => new UniqueNode("orders", host, port, id);
const entries = [
  { node: toNode("0000000000000001", "10.0.0.7", 7337), status: "up" as const, upNumber: 1 },
  { node: toNode("00000000000000ff", "fd00::1", 1), status: "joining" as const, upNumber: 0 },
];

export const target: Target = {
  isJson: false,
  words: ["0123456789abcdef", "node.example", "1e999", "-0", "null", ",{}", ",[]", '{"zone":"a"}', "__proto__"],
  seeds: [
    encodeView("welcome", { entries, isSuspended: false }),
    encodeView("view", { entries: [], isSuspended: true }),
  ],
  run(bytes) {
    let view: ServerView;
    try {
      view = decodeView(bytes, toNode);
    } catch {
      return "refused";
    }
    const again = encodeView("view", view);
    if (!Buffer.from(encodeView("view", decodeView(again, toNode))).equals(again)) {
      throw new Error("The view changes when it is encoded and decoded again.");
    }
    return `${view.isSuspended ? "suspended" : "sure"}, ${view.entries[0]?.status ?? "empty"}`;
  },
};

import type { Target } from "../lib/target.ts";

/** Returns normally, and causes an unhandled rejection. */
export const target: Target = {
  isJson: false,
  words: [],
  seeds: [Buffer.from("seed")],
  run(bytes) {
    if (bytes.includes(0xff)) void Promise.reject(new Error("This rejection is unhandled."));
    return "fine";
  },
};

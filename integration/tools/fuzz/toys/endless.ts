import type { Target } from "../lib/target.ts";

/** Hangs if the input contains a certain byte. */
export const target: Target = {
  isJson: false,
  words: [],
  seeds: [Buffer.from("ended")],
  run(bytes) {
    while (bytes.includes(0xff)) bytes.reverse();
    return "ended";
  },
};

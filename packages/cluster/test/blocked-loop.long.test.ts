import { expect, it } from "vitest";
import { form } from "./support/recorded-cluster.js";

it.for([
  [1, 20, 30, 1],
  [2, 20, 30, 1],
  [2, 20, 3_000, 1],
  [2, 2, 30, 0],
  [2, 4, 40_000, 0],
] as const)(
  "one of %i nodes that blocks %i times with gaps of %i ms logs %i warnings of its event loop",
  async ([size, blocks, gapMs, expected]) => {
    const { nodes, warnings, world } = await form(size);
    for (let block = 0; block < blocks; block++) {
      world.pause(nodes[0], 2_000);
      await world.clock.advance(2_000 + gapMs);
    }
    expect(warnings.filter((line) => /event loop .* blocked.* worker thread/.test(line))).toHaveLength(expected);
  },
);

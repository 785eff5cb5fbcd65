import { describe, expect, it, vi } from "vitest";
import { seeds } from "../../membership/test/support/seeds.js";
import { EventQueue } from "../src/event-queue.js";
import { checkAccounts } from "./support/accounts.js";

const SEEDS = seeds(12);

describe("published = received + told as gaps", () => {
  it(`holds through splits, lost connections, crashes and restarts, for ${SEEDS.length} seeds`, {
    timeout: 120_000 + SEEDS.length * 5_000,
  }, async () => {
    let told = 0;
    for (const seed of SEEDS) {
      told += await checkAccounts(seed).catch((error) => {
        throw new Error(`seed ${seed}: ${error.message}`, { cause: error });
      });
    }
    expect(told).toBeGreaterThan(0);
  });

  it("is found to be wrong if gaps are not told", async () => {
    const miss = vi.spyOn(EventQueue.prototype, "miss").mockImplementation(() => {});
    try {
      const failures: unknown[] = [];
      for (let seed = 1; seed <= 5 && failures.length === 0; seed++)
        await checkAccounts(seed).catch((error) => failures.push(error));
      expect(failures.length).toBeGreaterThan(0);
    } finally {
      miss.mockRestore();
    }
  });
});

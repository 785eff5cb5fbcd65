import { expect, it, vi } from "vitest";
import { read } from "./read-file.js";

// A pipe has no size, and a file can grow after the adapter has asked for its size.
vi.mock("node:fs/promises", async (original) => ({
  ...(await original<object>()),
  stat: async () => ({ size: 0, mtimeMs: 0 }),
}));

it("maxBytes also limits a file that is larger than its reported size", async () => {
  expect((await read("nodes", "a:1\nb:1\n", { maxBytes: 8 })).listed).toBe("a:1 b:1");
  await expect(read("nodes", "a:1\nb:1\nc:1\n", { maxBytes: 7 })).rejects.toThrow("larger than maxBytes (7)");
});

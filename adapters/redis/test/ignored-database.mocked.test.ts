import { redisDiscovery } from "@rollcall/redis";
import { expect, it, vi } from "vitest";

it.each([
  ["redis://10.0.0.4?db=1", 1],
  ["redis://10.0.0.4/2?db=1", 1],
  ["redis://10.0.0.4/1?db=1", 0],
  ["redis://10.0.0.4?db=0", 0],
  ["redis://10.0.0.4/1", 0],
])("the URL %s causes %i warnings of an ignored database", async (url, count) => {
  using emitWarning = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await using _discovery = redisDiscovery({ service: "orders", url });
  const warning = [expect.stringContaining("write it into the path"), { code: "ROLLCALL_REDIS_IGNORES_DB" }];
  expect(emitWarning.mock.calls).toEqual(Array(count).fill(warning));
});

import { DistributedActor } from "@rollcall/cluster/actors";
import { expect, it, onTestFinished, vi } from "vitest";
import { SimulatedCluster } from "../src/index.js";

class Till extends DistributedActor.with("total", "refuse", "crash") {
  total(): { error: Error } {
    return { error: Object.assign(new Error("closed"), { till: "north" }) };
  }
  refuse(): void {
    throw new Error("closed");
  }
  crash(): void {
    throw new TypeError("a bug");
  }
}

it("a simulated node prints the line of a bug and of lost fields, but no error that a test may have caused", async () => {
  const printed = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => printed.mockRestore());
  await using world = new SimulatedCluster();
  const till = (await world.start()).spawn(Till);
  for (const method of ["total", "refuse", "crash"] as const)
    await world.clock.settle(Promise.allSettled([till[method]()]));
  expect(printed.mock.calls.map(String)).toEqual([
    expect.stringContaining("loses fields"),
    expect.stringContaining("at Till.crash"),
  ]);
});

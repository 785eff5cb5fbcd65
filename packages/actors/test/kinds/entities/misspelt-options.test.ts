import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { StoredWorld } from "../../support/stored-world.js";

class Echo extends DistributedActor.with("echo") {
  echo(): string {
    return "echo";
  }
}

type Use = (system: ClusterSystem, options: object) => unknown;

describe("a misspelt option of a spawn, a singleton or a proxy", () => {
  it.each<[string, Use, string, string]>([
    ["spawn", (system, options) => system.spawn({ actor: Echo, ...options }).echo(), "mailboxsize", "mailboxSize"],
    [
      "singleton.host",
      (system, options) => system.singleton.host("echo", { actor: Echo, ...options }).echo(),
      "stor",
      "store",
    ],
    ["entities().proxy", (system, options) => entities(system).proxy("echo", Echo, options), "placment", "placement"],
  ])("of %s gives one warning with the right name, and the program goes on", async (owner, use, typed, meant) => {
    await using world = new StoredWorld();
    const { system } = await world.add();
    for (const options of [{}, { [typed]: 1 }, { [typed]: 1 }])
      await world.clock.settle(Promise.resolve(use(system, options)));
    expect(world.logged).toEqual([
      { option: typed, message: expect.stringContaining(`${owner} has no option ${typed}`) },
    ]);
    expect(world.logged[0]?.message).toContain(`Did you mean ${meant}?`);
  });

  it("of withOptions gives one warning of the process", async () => {
    await using world = new StoredWorld();
    const echo = (await world.add()).system.spawn(Echo);
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    for (const _ of [1, 2])
      expect(await world.outcome(withOptions(echo, { timeout: 1 } as object).echo())).toBe("echo");
    expect(warn.mock.calls).toEqual([[expect.stringContaining("Did you mean timeoutMs?")]]);
  });
});

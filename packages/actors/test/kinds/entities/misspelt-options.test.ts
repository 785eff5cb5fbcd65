import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, distributed, withOptions } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { StoredWorld } from "../../support/stored-world.js";

class Echo extends DistributedActor.with("echo") {
  echo(): string {
    return "echo";
  }
}

type Use = (system: ClusterSystem, options: object) => unknown;

describe("a misspelt option", () => {
  it.each<[string, Use, string, string]>([
    ["spawn", (system, options) => system.spawn({ actor: Echo, ...options }), "mailboxsize", "mailboxSize"],
    [
      "singleton.host",
      (system, options) => system.singleton.host("echo", { actor: Echo, ...options }),
      "stor",
      "store",
    ],
    ["entities().proxy", (system, options) => entities(system).proxy("echo", Echo, options), "placment", "placement"],
    ["withOptions", (system, options) => withOptions(system.spawn(Echo), options), "idempotencykey", "idempotencyKey"],
    ["@distributed()", (_, options) => distributed(options), "parameter", "parameters"],
  ])("of %s is refused with the right name, unless its value is undefined", async (owner, use, typed, meant) => {
    await using world = new StoredWorld();
    const { system } = await world.add();
    const refused = () => use(system, { [typed]: 1 });
    const message = expect.stringContaining(`${owner} has no option ${typed}`);
    expect(refused).toThrow(expect.objectContaining({ code: "INVALID_OPTION", message }));
    expect(refused).toThrow(`Did you mean ${meant}?`);
    expect(() => use(system, { [typed]: undefined })).not.toThrow();
  });

  it("of the entries of a list is refused", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    const reading = world.call(box, (storage) => void storage.list("log").entries({ reversed: true } as object));
    await expect(world.clock.settle(reading)).rejects.toThrow("Did you mean reverse?");
  });
});

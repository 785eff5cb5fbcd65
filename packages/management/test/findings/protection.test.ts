import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it, vi } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { describeProtection } from "../../src/findings/protection.js";
import { pictureFrom } from "../support/picture.js";

const SECRET = "k3Jx9vQ2mW7pL5tZ8cR1nB6y";

async function explain(hasStore: boolean, ...nodes: Partial<ClusterSettings>[]) {
  await using world = new SimulatedCluster({ backend: true, seed: 1 });
  if (!hasStore) vi.spyOn(world.store, "connect").mockReturnValue(undefined as never);
  for (const more of nodes) await world.start({ configure: (settings) => Object.assign(settings, more) });
  await world.clock.advance(60_000);
  const picture = pictureFrom(world, world.running[0] as ClusterSystem);
  return [...findAll(picture).map(({ severity, what }) => `${severity}: ${what}`), ...describeProtection(picture)];
}

describe("explain", () => {
  it("says that a backend with a store is closed", async () => {
    expect(await explain(true, {}, {})).toEqual([
      "Protection: joining takes the secret that is generated in the database; traffic is encrypted.",
    ]);
  });

  it("reports the open port of another backend, unless the program has asked for it", async () => {
    const open = "Protection: any process that reaches the port can join; traffic is not encrypted.";
    expect(await explain(false, {})).toEqual([
      expect.stringMatching(/^warning: Any process that reaches 10.0.0.1:7337/),
      open,
    ]);
    expect(await explain(false, { insecure: true })).toEqual([open]);
  });

  it("reports one insecure node among closed ones", async () => {
    expect(await explain(true, {}, { insecure: true })).toEqual([
      expect.stringMatching(/^warning: Any process that reaches 10.0.0.2:7337/),
      "notice: The generated secret is turned off on 10.0.0.2:7337, by settings.insecure.",
      expect.stringMatching(/^Protection of 10.0.0.1:7337: joining takes/),
      expect.stringMatching(/^Protection of 10.0.0.2:7337: any process/),
    ]);
  });

  it("names a peer whose connection is still plain during a transition", async () => {
    const lines = await explain(false, { secret: SECRET, transition: "secret" }, { insecure: true });
    expect(lines).toContainEqual(expect.stringMatching(/; traffic with 10.0.0.2:7337 is not encrypted.$/));
  });

  it("reports a placeholder, and a transition that has not ended", async () => {
    expect((await explain(true, { secret: [`\${ROLLCALL_SECRET}`, SECRET] }))[0]).toMatch(
      /^warning: .* is a placeholder/,
    );
    expect((await explain(true, { secret: SECRET, transition: "secret" }))[0]).toMatch(
      /^notice: The secret is optional/,
    );
  });
});

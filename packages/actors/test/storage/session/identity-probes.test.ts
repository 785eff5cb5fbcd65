import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { actorsOf } from "../../../src/internal.js";
import { IdentityProbes } from "../../../src/storage/session/identity/identity-probes.js";

it("a host says what it reads in its store to a peer that is not in its membership yet", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const [asker, host] = [actorsOf(await world.start()), actorsOf(await world.start())];
  await world.clock.advance(3_000);
  using _ = vi.spyOn(host.node, "standing").mockReturnValue("unknown");
  new IdentityProbes(host, () => ({ ask: async () => "the signer" }) as never);
  const asked = new IdentityProbes(asker, () => undefined).signerOf(host.self.id, "cart", { collection: "", key: "1" });
  expect(await world.clock.settle(asked)).toBe("the signer");
});

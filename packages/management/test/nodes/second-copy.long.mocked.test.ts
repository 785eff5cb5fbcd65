import { expect, it, vi } from "vitest";
import { ManagedCluster } from "../support/world.js";

it("a second copy of the package, as in a route of Next.js, reports on the cluster and keeps the status of its errors", async () => {
  await using world = new ManagedCluster();
  const [a, b] = await world.form(2);
  world.manage([a]);
  vi.resetModules();
  const { managementHandler } = await import("../../src/index.js");
  const handler = managementHandler(a, { token: "token-of-the-second-copy" });
  const ask = (path: string) =>
    world.clock.settle(
      handler(
        new Request(`http://localhost${path}`, { headers: { authorization: "Bearer token-of-the-second-copy" } }),
      ),
    );
  const { nodes } = (await (await ask("/nodes")).json()) as { nodes: unknown[] };
  expect(nodes).toMatchObject([{ explanation: { status: "up" } }, { error: { code: "NO_MANAGEMENT" } }]);
  expect(await (await ask(`/explain?node=${b.cluster.self.address}`)).json()).toMatchObject({
    error: { code: "NO_MANAGEMENT" },
  });
});

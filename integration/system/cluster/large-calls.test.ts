import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { staticDiscovery } from "@rollcall/static";
import { expect, test } from "vitest";

class Mirror extends DistributedActor.with("echo") {
  async echo(value: Uint8Array): Promise<Uint8Array> {
    return value;
  }
}

function start(others: readonly string[]): Promise<ClusterSystem> {
  return ClusterSystem.start("large", (settings) => {
    settings.node.port = 0;
    if (others.length > 0) settings.discovery = staticDiscovery(others);
  });
}

test("large arguments and results over TCP keep their content while later frames use the same memory", async () => {
  await using there = await start([]);
  await using here = await start([there.cluster.self.address]);
  await here.cluster.joined();
  const mirror = here.resolve(Mirror, String(there.spawn(Mirror)));
  const sent = Array.from({ length: 24 }, (_, index) => {
    const size = index % 6 === 5 ? 1_500_000 : 900_000;
    return index % 2 === 0 ? Buffer.alloc(size, index) : new Uint8Array(size).fill(index);
  });
  const echoed: Uint8Array[] = [];
  for (let at = 0; at < sent.length; at += 8)
    echoed.push(...(await Promise.all(sent.slice(at, at + 8).map((value) => mirror.echo(value)))));
  expect(sent.map((value, index) => Buffer.compare(value, echoed[index] as Uint8Array))).toEqual(sent.map(() => 0));
});

import { bytesOfOneChange } from "../../harness/registries/change-bytes.ts";
import type { Registry } from "../../harness/registries/registry.ts";
import { verdicts } from "../lib/verdicts.ts";

/** Measures how the bytes that one change makes a node read grow with the service. */
export async function measureChangeSize(registry: Registry): Promise<void> {
  await using server = await registry.start({});
  await using cleanups = new AsyncDisposableStack();
  const among = (count: number) => bytesOfOneChange(registry, server, count, (act) => cleanups.defer(act));
  const [few, many] = [await among(10), await among(1_000)];
  console.log(`${registry.name}: one change reads ${few} bytes among 10 instances, and ${many} among 1,000`);
  verdicts.atMost("bytes among 1,000 instances, against 10", many / few, 3, "×");
}

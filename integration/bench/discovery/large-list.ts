import { once } from "node:events";
import { mkdtempDisposableSync, renameSync, writeFileSync } from "node:fs";
import { createServer, get, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { httpDiscovery } from "@rollcall/http";
import { staticDiscovery } from "@rollcall/static";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";

const COUNT = 10_000;
const ROUNDS = 9;
const WARM_UPS = 3;
/** Each measurement has several, so that it pays for its own garbage. */
const REPEATS = 4;

/** Measures the processor time for following a large list at a URL and in a file, against reading and parsing it. */
export async function measureLargeList(): Promise<void> {
  const body = listOf(0);
  await using server = createServer((_, response) => response.end(body)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  await using polled = httpDiscovery({ url, pollMs: 10, timeoutMs: 60_000 });

  using folder = mkdtempDisposableSync(join(tmpdir(), "rollcall-bench-"));
  const file = join(folder.path, "nodes.json");
  const versions = [body, listOf(1)];
  writeFileSync(file, body);
  await using watched = staticDiscovery({ file, settleMs: 20 });
  const listings = watched.subscribe()[Symbol.asyncIterator]();
  await listings.next();

  const candidates = {
    floor: () => msOfEach(async () => json(await new Promise<IncomingMessage>((resolve) => get(url, resolve)))),
    async "an unchanged poll"() {
      const polls = polled.subscribe()[Symbol.asyncIterator]();
      await polls.next();
      await once(server, "request");
      const ms = await msOfEach(() => once(server, "request"));
      await polls.return?.();
      return ms;
    },
    "one change in a file": () =>
      msOfEach(() => {
        writeFileSync(`${file}.new`, versions.reverse()[0] as Buffer);
        renameSync(`${file}.new`, file);
        return listings.next();
      }),
  };
  const rounds = await inTurns(candidates, ROUNDS, async (measure) => ({ ms: await measure() }), WARM_UPS);
  rounds.print(`A list of ${COUNT} instances`, { "ms of processor time": "ms" });
  verdicts.atMost("an unchanged poll", rounds.ratio("an unchanged poll", "floor", "ms"), 3, "×");
  verdicts.atMost("one change in a file", rounds.ratio("one change in a file", "floor", "ms"), 10, "×");
}

/** Versions differ in their first instance. */
function listOf(version: number): Buffer {
  const instances = Array.from({ length: COUNT }, (_, at) => ({
    host: `10.1.${at >> 8}.${at & 255}`,
    port: at === 0 ? 7337 + version : 7337,
    id: `node-${at}`,
    metadata: { zone: `z${at % 3}`, version: "1.4.2" },
  }));
  return Buffer.from(JSON.stringify(instances));
}

async function msOfEach(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  for (let repeat = 0; repeat < REPEATS; repeat++) await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000 / REPEATS;
}

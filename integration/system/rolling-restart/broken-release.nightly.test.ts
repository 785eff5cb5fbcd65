import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { type Backend, Balancer } from "./balancer.ts";
import type { PaymentsSetup } from "./setup.ts";
import { SteadyLoad } from "./steady-load.ts";

const PROGRAM = join(import.meta.dirname, "programs/payments.ts");

it.each(["without Rollcall", "without versions", "with versions"])(
  "a broken release and its rollback fail no request, %s",
  { timeout: 300_000 },
  async (kind) => {
    const path = kind === "without Rollcall" ? undefined : join(temporaryFolder("release", onTestFinished), "shop.db");
    const places: Backend[] = [];
    while (places.length < 6) places.push({ http: await freePort(), management: await freePort() });
    const balancer = await Balancer.start(places);
    const start = async (isBroken: boolean) => {
      const place = places.pop() as Backend;
      const version = kind !== "with versions" ? undefined : isBroken ? "2" : "1";
      const program = startProgram(PROGRAM, { setup: { ...place, isBroken, path, version } satisfies PaymentsSetup });
      const ready = async () => await (await fetch(`http://127.0.0.1:${place.management}/ready`)).text();
      if (isBroken) await expect.poll(ready).toContain("CHECK_FAILED");
      else await expect.poll(() => balancer.isReady(place)).toBe(true);
      return program;
    };
    const [old] = await Promise.all([start(false), start(false), start(false)]);
    const load = new SteadyLoad(balancer.port, false);
    onTestFinished(async () => void (await load.stop()));
    const serve = () => expect.poll(() => load.requests).toBeGreaterThan(load.requests + 1_000);

    // A Deployment with `maxSurge: 1` and `maxUnavailable: 1` stalls in this state.
    const broken = await Promise.all([start(true), old.kill("SIGTERM").then(() => start(true))]);
    await serve();
    await Promise.all([broken[0].kill("SIGKILL"), broken[1].kill("SIGTERM"), start(false)]);
    await serve();

    const { failures, requests, slowestMs } = await load.stop();
    console.log(`${kind}: ${failures.length} of ${requests} requests failed, and the slowest took ${slowestMs} ms`);
    expect([failures.slice(0, 5), ...broken.map(({ stdout }) => stdout.slice(0, 100))]).toEqual([[], "", ""]);
  },
);

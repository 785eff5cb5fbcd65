import { spawn } from "node:child_process";
import { once } from "node:events";
import { describe, expect, it, onTestFinished } from "vitest";
import { processState, processUs } from "../bench/lib/usage.ts";
import { until } from "../harness/until.ts";

const BENCH = new URL("../bench/", import.meta.url);

/** A benchmark whose only node never rests. Resolves when the quota has stopped that node. */
async function startLimited(cores: number) {
  const program = `
    import { Quota } from "${BENCH}application/quota/quota.ts";
    import { Child } from "${BENCH}lib/processes.ts";
    const node = new Child(new URL("data:text/javascript,for(;;);"), {});
    process.stdout.write(String(node.pid));
    await new Quota(${cores}).limit(node);
  `;
  const benchmark = spawn(process.execPath, ["--input-type=module", "-e", program], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const pid = Number((await once(benchmark.stdout, "data"))[0]);
  const hasEnded = () => ["", "Z"].includes(processState(pid));
  onTestFinished(() => {
    benchmark.kill("SIGKILL");
    if (!hasEnded()) process.kill(pid, "SIGKILL");
  });
  await until(() => processState(pid) === "T", "the node is stopped");
  const uses = (ms: number) => {
    const beforeUs = processUs(pid);
    return until(() => processUs(pid) - beforeUs >= ms * 1_000, `the node uses ${ms} ms of processor time`);
  };
  return { benchmark, hasEnded, uses };
}

describe.runIf(process.platform === "linux")("the quota of bench application", () => {
  it("lets a busy node run, but for no more than its share of a core", async () => {
    const { uses } = await startLimited(0.1);
    const since = performance.now();
    await uses(300);
    expect(300 / (performance.now() - since)).toBeLessThan(0.15);
  });

  it("kills a stopped node after Ctrl-C", async () => {
    const { benchmark, hasEnded } = await startLimited(0.001);
    benchmark.kill("SIGINT");
    await until(hasEnded, "the node ends");
  });

  it("continues a stopped node if the benchmark is killed", async () => {
    const { benchmark, uses } = await startLimited(0.001);
    benchmark.kill("SIGKILL");
    await uses(200);
  });
});

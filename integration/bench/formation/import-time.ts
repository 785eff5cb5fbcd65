import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { median } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";

const run = promisify(execFile);

/** Prints the duration of the import, and the processor time of Node.js, of the import and of the start of a node. */
const PROGRAM = `
  const cpuMs = () => { const { user, system } = process.cpuUsage(); return (user + system) / 1000; };
  const [begun, node] = [performance.now(), cpuMs()];
  const { ClusterSystem } = await import("@rollcall/cluster");
  const [importMs, imported] = [performance.now() - begun, cpuMs()];
  const system = await ClusterSystem.start("bench", (settings) => { settings.node.port = 0; });
  console.log(JSON.stringify([importMs, node, imported - node, cpuMs() - imported]));
  await system.shutdown();`;

/** Measures how long `import "@rollcall/cluster"` takes in a new process, and the processor time of each step. */
export async function measureImport(rounds: number): Promise<void> {
  const times: number[][] = [];
  for (let round = 0; round < rounds; round++) {
    const { stdout } = await run(process.execPath, ["--input-type=module", "-e", PROGRAM], {
      cwd: import.meta.dirname,
    });
    times.push(JSON.parse(stdout));
  }
  const step = (at: number) => median(times.map((steps) => steps[at] as number));
  console.log(`\nimport of @rollcall/cluster, median of ${rounds}`);
  const [node, imported, started] = [step(1).toFixed(1), step(2).toFixed(1), step(3).toFixed(1)];
  console.log(`  processor time: Node.js ${node} ms, import ${imported} ms, start of a node ${started} ms`);
  verdicts.atMost("import of @rollcall/cluster", step(0), 60, " ms");
}

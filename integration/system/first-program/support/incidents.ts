import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { it } from "vitest";
import { examplesIn } from "../../../../scripts/lib/examples.ts";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import { findFaultyNetworks, Site } from "../../../harness/network/site.ts";
import { Supervisor } from "../../../harness/processes/supervisor.ts";
import { until } from "../../../harness/until.ts";
import { NODES, REGISTRIES, SERVER, type Start } from "./registries.ts";
import { startWatched, untilWhole, viewOf, type Watched } from "./watched.ts";

/** How long a pause or a partition lasts, in milliseconds. */
const FAULT_MS = 20_000;
/** `RestartSec` of the unit in the documentation, in milliseconds. */
const RESTART_MS = 1_000;

/** Saves the first program of the README with another adapter. */
function saveProgram(adapter: string, options: object): string {
  const { code = "" } = examplesIn(readFileSync(join(REPOSITORY, "README.md"), "utf8"))[0] ?? {};
  const discovery = `settings.discovery = ${adapter}Discovery(${JSON.stringify(options)});`;
  const file = join(REPOSITORY, `integration/.cache/guide/hello-${adapter}.mts`);
  mkdirSync(dirname(file), { recursive: true });
  // A registry that the node does not announce to has to know the port.
  const program = code.replace(/settings\.node\.port = .*/, "").replaceAll("consul", adapter);
  writeFileSync(
    file,
    program.replace(/settings\.discovery = .*/, () => discovery),
  );
  return file;
}

/** Adds the test of the README's program on three machines, with one adapter. */
export async function survivesIncidents(adapter: keyof typeof REGISTRIES): Promise<void> {
  const start: Start | undefined =
    (await findServer("network-namespaces", findFaultyNetworks)) && (await REGISTRIES[adapter]());
  it.skipIf(start === undefined)(
    `with ${adapter}, the README's program is one cluster again after a kill, a pause, a partition and a restart of the registry`,
    { concurrent: true, timeout: 900_000 },
    async ({ annotate, expect, onTestFinished }) => {
      const site = await Site.create(SERVER, onTestFinished);
      const { options, server } = await (start as Start)(site, onTestFinished);
      const program = saveProgram(adapter, options);
      const supervisors = NODES.map(
        (number) => new Supervisor(() => startWatched(program, site.machine(number)), RESTART_MS),
      );
      for (const supervisor of supervisors) supervisor.start();
      const nodes = () => supervisors.map(({ current }) => current);

      /** The victim has to fail, as `Restart=on-failure` needs, and the other processes have to stay. */
      const play = async (
        what: string,
        machine: number,
        fault: (victim: Watched, removed: () => Promise<unknown>) => Promise<unknown>,
      ) => {
        const victim = nodes()[machine - 1] as Watched;
        const others = nodes().filter((node) => node !== victim);
        const isRemoved = () => others.every((node) => viewOf(node)?.members.length === others.length);
        await fault(victim, () => Promise.all([pause(FAULT_MS), until(isRemoved, "the victim is removed", 120_000)]));
        const since = performance.now();
        await untilWhole(nodes, viewOf(victim)?.self);
        await annotate(`${adapter}: whole ${Math.round(performance.now() - since)} ms after ${what}`);
        expect((await victim.exited).code, what).not.toBe(0);
        expect(
          others.map((node) => node?.exit),
          what,
        ).toEqual([undefined, undefined]);
      };

      try {
        await untilWhole(nodes);
        await play("a kill", 1, (victim) => victim.kill());
        await play("a pause", 2, async (victim, removed) => {
          victim.signal("SIGSTOP");
          await removed();
          victim.signal("SIGCONT");
        });
        await play("a partition", 1, async (_, removed) => {
          await site.cut([1], [2, 3, SERVER]);
          await removed();
          await site.heal();
        });
        if (server === undefined) return;
        // A node also starts while the registry is unavailable.
        await play("a restart of the registry", 3, async (victim) => {
          await server.kill();
          await victim.kill();
          await pause(FAULT_MS);
          await server.start();
        });
        // The others have remembered the address of that node. New processes have only the restarted registry.
        await Promise.all(nodes().map((node) => node?.kill()));
        await untilWhole(nodes);
      } finally {
        await Promise.all(supervisors.map((supervisor) => supervisor.stop()));
      }
    },
  );
}

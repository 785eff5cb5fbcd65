import { Writable } from "node:stream";
import { pino } from "pino";
import { expect, it } from "vitest";
import { isOfBusyMachine, unexpectedLines } from "../../harness/busy-machine.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { allUp, startNode, startNodeThatKnows } from "./support/node.ts";
import { WirePeer } from "./support/wire-peer.ts";

interface Line {
  readonly level: number;
  readonly msg: string;
  readonly [detail: string]: unknown;
}

/** A pino logger, and the lines it has written. */
function pinoToMemory(level: string) {
  const lines: Line[] = [];
  const stream = new Writable({
    write(chunk: Buffer, _, done) {
      lines.push(JSON.parse(chunk.toString()) as Line);
      done();
    },
  });
  return { lines, logger: pino({ level }, stream) };
}

it("a system logs to pino with complete members and the stacks of errors", async () => {
  const { lines, logger } = pinoToMemory("debug");
  const first = await startNode((settings) => {
    settings.logger = logger;
  });
  const second = await startNodeThatKnows([first.cluster.self.address]);
  await allUp([first, second]);
  const peer = await WirePeer.connect(first);
  await peer.associate();
  peer.send(Buffer.from("garbage"));
  await first.cluster.waitFor({ atLeast: 2 });
  await expect.poll(() => lines.filter(({ level }) => level === pino.levels.values.warn)).toHaveLength(1);

  const node = `${second.cluster.self}`;
  expect(lines).toContainEqual(expect.objectContaining({ msg: "listening", node: `${first.cluster.self}` }));
  expect(lines).toContainEqual(expect.objectContaining({ msg: "member changed", node, from: "joining", to: "up" }));
  const [warning] = lines.filter(({ level }) => level === pino.levels.values.warn);
  expect(warning).toMatchObject({ err: { message: expect.any(String), stack: expect.any(String) } });
});

it("a system logs only membership and leader changes, its start and its end at the level info", async () => {
  const { lines, logger } = pinoToMemory("info");
  const first = await startNode((settings) => {
    settings.logger = logger;
  });
  const second = await startNodeThatKnows([first.cluster.self.address]);
  await allUp([first, second]);
  await second.shutdown();
  await first.cluster.waitFor([second.cluster.self], "removed", { timeoutMs: 60_000 });
  await first.shutdown();

  const said = [...new Set(lines.map(({ msg }) => msg))].filter((msg) => !isOfBusyMachine(String(msg)));
  expect(said.sort()).toEqual(["leader changed", "listening", "member changed", "shut down"]);
});

it("a healthy cluster writes nothing by default", async () => {
  const program = startProgram(`${import.meta.dirname}/programs/quiet.ts`);

  expect(await program.exited).toEqual({ code: 0, signal: null });
  expect(program.stdout).toBe("");
  expect(unexpectedLines(program.stderr)).toEqual([]);
});

it("a job that throws and a process that stays alone each write a line to stderr by default", async () => {
  const program = startProgram(`${import.meta.dirname}/programs/troubled.ts`);

  await expect
    .poll(() => program.stderr)
    .toMatch(/ rollcall error: a scheduled job failed \| .*no paper.*troubled\.ts/);
  await expect.poll(() => program.stderr).toMatch(/ rollcall warn: this node is not up yet .*minimumMembers = 1/);
  expect(program.stderr).toMatch(/^(\S+Z rollcall (warn|error): .+\n)+$/);
  expect(program.stderr).not.toContain("turned off");
  expect(program.stdout).toBe("");
});

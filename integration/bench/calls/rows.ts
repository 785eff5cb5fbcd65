import { DistributedActor } from "@rollcall/cluster/actors";
import { openChannel, serveChannels } from "../lib/channel.ts";
import { ownProcessorUs } from "../lib/clock.ts";
import { inTurns } from "../lib/rounds.ts";
import { joinNode, startNode } from "../lib/start-node.ts";
import { verdicts } from "../lib/verdicts.ts";
import { order } from "./candidate.ts";
import { FLOOR } from "./candidates.ts";

type Rows = readonly object[];
type Echo = (rows: Rows) => Promise<Rows>;

const PLAIN = Array.from({ length: 10_000 }, (_, id) => ({ ...order(id), tags: ["new", "gift"] }));
/** The limit is for a remote call, as a multiple of the floor: a fifth above the recorded figure. */
const ROWS: Readonly<Record<string, readonly [rows: Rows, limit: number]>> = {
  "10,000 plain rows": [PLAIN, 2.5],
  "10,000 rows with a Date": [PLAIN.map((row) => ({ ...row, at: new Date(1.7e12 + row.id) })), 1.9],
};
/** So many calls make one measurement, so that each has its share of the garbage collections. */
const CALLS = 5;

class Mirror extends DistributedActor.with("echo") {
  echo(rows: Rows): Rows {
    return rows;
  }
}

/** Measures the processor time of calls that pass many rows and return them. Both nodes run in this process. */
export async function measureRows(rounds: number, slack: number): Promise<void> {
  await using server = await startNode();
  await using caller = await joinNode([server.cluster.self.address]);
  const local = server.spawn(Mirror);
  const remote = caller.resolve(Mirror, String(local));
  const candidates: Record<string, Echo> = {
    [FLOOR]: await floor(),
    remote: (rows) => remote.echo(rows),
    structuredClone: async (rows) => structuredClone(rows),
    local: (rows) => local.echo(rows),
  };
  for (const [name, [rows, limit]] of Object.entries(ROWS)) {
    const measured = await inTurns(candidates, rounds, (echo) => measure(echo, rows), 2);
    measured.print(name, { "processor ms": "ms" });
    verdicts.atMost(`${name}, remote`, measured.ratio("remote", FLOOR, "ms"), limit / slack, " × the floor");
    verdicts.atMost(`${name}, local`, measured.ratio("local", "structuredClone", "ms"), 1 / slack, " × one clone");
  }
}

async function measure(echo: Echo, rows: Rows): Promise<{ ms: number }> {
  const before = ownProcessorUs();
  for (let call = 0; call < CALLS; call++) {
    if ((await echo(rows)).length !== rows.length) throw new Error("A call has lost rows.");
  }
  return { ms: (ownProcessorUs() - before) / CALLS / 1_000 };
}

async function floor(): Promise<Echo> {
  const port = await serveChannels<Rows, Rows>((rows, channel) => channel.send(rows));
  let respond: ((rows: Rows) => void) | undefined;
  const channel = await openChannel<Rows, Rows>(port, (rows) => respond?.(rows));
  return (rows) =>
    new Promise((resolve) => {
      respond = resolve;
      channel.send(rows);
    });
}

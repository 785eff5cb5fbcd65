import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { freePort } from "../../harness/ports.ts";
import type { Processes } from "../lib/processes.ts";
import type { Pace } from "./turns.ts";

const PROGRAM = join(import.meta.dirname, "programs/desk.escript");

/** Starts two nodes of Erlang. @returns a function that makes calls, and returns their times in microseconds */
export async function startErlang({ servers }: Processes): Promise<(pace: Pace) => Promise<number[]>> {
  // With a fixed port, the nodes need no `epmd`, which would listen on all interfaces and outlive them.
  const shared = `-start_epmd false -erl_epmd_port ${await freePort()} -setcookie ${randomUUID()}`;
  const start = async (flags: string) => {
    const env = { ...process.env, ERL_FLAGS: `${shared} ${flags}` };
    const child = spawn("escript", [PROGRAM], { env, stdio: ["pipe", "pipe", "inherit"] });
    await once(child, "spawn").catch((cause) => {
      throw new Error("This row needs `escript` of Erlang 25 or newer. On Debian, install erlang-base.", { cause });
    });
    const exited = once(child, "exit");
    servers.defer(async () => {
      child.stdin.end();
      await exited;
    });
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    const turn = async ({ calls, everyMs }: Pace): Promise<number[]> => {
      child.stdin.write(`${calls} ${everyMs}\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error("A node of Erlang has ended.");
      return JSON.parse(value);
    };
    await turn({ calls: 1, everyMs: 0 });
    return turn;
  };
  await start("-name called@127.0.0.1 -kernel inet_dist_use_interface {127,0,0,1}");
  return await start("-name caller@127.0.0.1 -dist_listen false");
}

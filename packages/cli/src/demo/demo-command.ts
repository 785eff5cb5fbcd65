import { quoted } from "../command-line/arguments.js";
import { type Command, UsageError } from "../command-line/command.js";
import { formatExplanation } from "../explain/format-explanation.js";
import { Interruption } from "../terminal/interruption.js";
import { paletteFor } from "../terminal/terminal.js";
import type { DemoHost } from "./demo-host.js";
import { DEMO_OPTIONS, readDemoOptions, readRoomsOptions } from "./read-options.js";
import { runDemo } from "./run-demo.js";
import { runRooms } from "./run-rooms.js";

export const demoCommand: Command = {
  description: `Starts processes that do not know each other's addresses, and prints what each node sees.
The nodes find each other and form a cluster. Another node joins, the leader leaves, and a killed node is replaced.
Meanwhile, actors on the nodes call and watch each other, and a cluster singleton moves between nodes. At the end, one
node explains its state, and all nodes shut down. The demo sends nothing beyond the loopback interface.

Exits with code 0 if every step succeeds, and with code 1 if one fails.

With "rooms", starts a chat in three processes, and prints the address of its page. Each room lives in one process. The
processes are restarted and killed in turn until Ctrl-C, and their rooms move. SQLite keeps their messages.`,
  argument: "rooms",
  isArgumentOptional: true,
  options: DEMO_OPTIONS,
  async run(values, { env, stderr, stdout }) {
    using interruption = new Interruption();
    const palette = paletteFor(stdout, env);
    const explain: DemoHost["explain"] = (explanation, nameOf) => formatExplanation(explanation, { palette, nameOf });
    const host = { stdout, stderr, palette, explain, interruption };
    if (values.rooms === undefined) return await runDemo(readDemoOptions(values), host);
    if (values.rooms !== "rooms")
      throw new UsageError(`the only further demo is "rooms", not ${quoted(String(values.rooms))}`);
    return await runRooms(readRoomsOptions(values), host);
  },
};

import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";

const LOG = 'stderrLogger.warn({}, "a warning")';

it.each([
  ["the default logger", "", LOG],
  // The listener of a pipe passes an error on if it is the only one.
  ["the default logger, beside a stream that is piped there,", "new PassThrough().pipe(process.stderr)", LOG],
  [
    "an adapter without a logger",
    "",
    'redisDiscovery({ service: "a", url: "redis://127.0.0.1?colour" + line + "=blue" })',
  ],
])("a process goes on if %s writes to a stderr whose reader has gone", async (_, prepare, write) => {
  const program = `
    import { once } from "node:events";
    import { PassThrough } from "node:stream";
    import { setImmediate } from "node:timers/promises";
    import { stderrLogger } from "@rollcall/cluster";
    import { redisDiscovery } from "@rollcall/redis";
    await once(process.stdin.resume(), "end");
    for (let line = 0; line < 5; line++, await setImmediate()) {
      ${prepare};
      ${write};
    }`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", program], { cwd: REPOSITORY });
  onTestFinished(() => void child.kill());
  await once(child.stderr.destroy(), "close");
  child.stdin.end();
  expect(await once(child, "exit")).toEqual([0, null]);
});

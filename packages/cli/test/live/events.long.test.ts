import { describe, expect, it } from "vitest";
import { rollcall, startCluster, startServer, unusedAddress, withReadToken } from "../support/live-node.js";
import { MemoryTerminal } from "../support/memory-terminal.js";

const line = (data: object) => `data: ${JSON.stringify(data)}\n\n`;
const MEMBERS = { self: "orders@10.0.0.7:7337#1", leader: "orders@10.0.0.7:7337#1", converged: true, members: [] };

describe("rollcall events", () => {
  it("follows a cluster until Ctrl-C, and exits with 0", async () => {
    const { systems, urls } = await startCluster(2);
    const terminal = withReadToken();
    const running = rollcall(["events", "--url", urls[0]], terminal);
    await expect.poll(() => terminal.out).toMatch(/^\d\d:\d\d:\d\d {2}orders has 2 members; \S+ leads\n/);
    await systems[1]?.shutdown();
    const { address } = (systems[1] ?? systems[0]).cluster.self;
    for (const change of ["is leaving", "has left", "has been removed"])
      await expect.poll(() => terminal.out).toContain(`  ${address} ${change}\n`);
    process.emit("SIGINT");
    expect(await running).toMatchObject({ code: 0, err: "" });
  });

  it("says that the connection is lost, and connects again", async () => {
    let connections = 0;
    const url = await startServer((_, response) => {
      connections++;
      response.writeHead(200, { "content-type": "text/event-stream" });
      response.write(line({ at: 0, kind: "snapshot", ...MEMBERS }));
      if (connections === 1) response.end(line({ at: 0, kind: "terminated", reason: "left" }));
    });
    const terminal = new MemoryTerminal();
    const running = rollcall(["events", "--json", "--url", url], terminal);
    await expect.poll(() => terminal.out.split("\n").length).toBe(5);
    process.emit("SIGINT");
    expect((await running).code).toBe(0);
    const kinds = terminal.out.trim().split("\n");
    expect(kinds.map((text) => JSON.parse(text).kind)).toEqual(["snapshot", "terminated", "disconnected", "snapshot"]);
  });

  it("exits with 3 if no node answers at the start", async () => {
    expect(await rollcall(["events", "--url", await unusedAddress()])).toMatchObject({ code: 3, out: "" });
  });
});

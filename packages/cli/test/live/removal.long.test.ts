import { describe, expect, it } from "vitest";
import { rollcall, startCluster, TOKEN, withToken } from "../support/live-node.js";
import { InteractiveTerminal } from "../support/memory-terminal.js";

/** Runs a command on a terminal, and answers its question. */
async function answer(args: readonly string[], text: string) {
  const terminal = new InteractiveTerminal();
  terminal.env.ROLLCALL_TOKEN = TOKEN;
  const running = rollcall(args, terminal);
  await expect.poll(() => terminal.err).toMatch(/Continue\? \[y\/N\] $/);
  terminal.stdin.type(text);
  return await running;
}

describe("rollcall leave", () => {
  it("says what it will do, asks, and returns when the node has left", async () => {
    const { systems, urls } = await startCluster(2);
    const [, other] = systems;
    const address = String(other?.cluster.self.address);
    const leave = ["leave", address, "--url", urls[0]];
    const declined = await answer(leave, "n\n");
    expect(declined).toMatchObject({
      code: 1,
      out: "",
      err: expect.stringContaining(`${address} will leave orders: it`),
    });
    expect(other?.cluster.explain().status).toBe("up");
    expect(await answer(leave, "y\n")).toMatchObject({ code: 0, out: `${address} has left.\n` });
    expect(await other?.terminated).toEqual({ reason: "left" });
  });

  it("lets the node itself leave without an argument, and does not ask with --yes", async () => {
    const { systems, urls } = await startCluster(1);
    const { code, out } = await rollcall(["leave", "--yes", "--json", "--url", urls[0]], withToken());
    expect([code, JSON.parse(out)]).toEqual([0, { node: String(systems[0].cluster.self), left: true }]);
  });

  it("changes nothing if there is no terminal to ask", async () => {
    const { systems, urls } = await startCluster(1);
    const { code, err } = await rollcall(["leave", "--url", urls[0]], withToken());
    expect([code, err]).toEqual([2, expect.stringContaining("add --yes")]);
    expect(systems[0].cluster.explain().status).toBe("up");
  });
});

describe("rollcall down", () => {
  it("removes a reachable member only with --force, and warns", async () => {
    const { systems, urls } = await startCluster(2);
    const [, other] = systems;
    const address = String(other?.cluster.self.address);
    const refused = await rollcall(["down", address, "--yes", "--url", urls[0]], withToken());
    expect(refused).toMatchObject({ code: 1, err: expect.stringMatching(/is reachable\. .* add --force/) });
    expect(other?.cluster.explain().status).toBe("up");
    const { code, err, out } = await answer(["down", address, "--force", "--url", urls[0]], "yes\n");
    expect([code, out]).toEqual([0, `${address} is down.\n`]);
    expect(err.replaceAll("\n", " ")).toContain("It responds: rollcall leave would let it finish its calls.");
    expect(await other?.terminated).toEqual({ reason: "downed" });
  });

  it("exits with 1 for a node that is no member, and names those that are", async () => {
    const { systems, urls } = await startCluster(1);
    const { code, err } = await rollcall(["down", "10.0.0.9:7337", "--yes", "--url", urls[0]], withToken());
    const members = `Members are ${systems[0].cluster.self.address}.`;
    expect([code, err]).toEqual([1, expect.stringContaining(`10.0.0.9:7337 is not a member. ${members}`)]);
  });
});

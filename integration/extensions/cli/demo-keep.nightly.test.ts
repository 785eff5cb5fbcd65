import { readdirSync } from "node:fs";
import { mdnsDiscovery } from "@rollcall/mdns";
import { describe, expect, it } from "vitest";
import { pauseProcess } from "../../harness/processes/pause.ts";
import { until } from "../../harness/until.ts";
import { type DemoEvent, DemoRun, groupIsEmpty } from "./support/demo-run.ts";

/** How long mDNS may take on a busy machine. */
const FIND_LIMIT_MS = 60_000;

interface MdnsPlan {
  readonly service: string;
  readonly interface: string;
  readonly port: number;
}

const staysUp = ({ event, text }: DemoEvent) => event === "note" && String(text).includes("Ctrl-C");

/** The name of the node that runs in a process. */
const nameOf = (demo: DemoRun, pid: number) => demo.events.find((event) => event.pid === pid)?.node;

describe("the demonstration with --keep", () => {
  it("stays up until Ctrl-C, then shuts down with exit code 0", async () => {
    await using demo = new DemoRun(["--json", "--keep", "--discovery", "file"]);
    await demo.until(staysUp);
    expect(demo.survivors).toHaveLength(3);
    demo.signalGroup("SIGINT");
    expect(await demo.exited).toEqual({ code: 0, signal: null });
    expect(demo.events.at(-1)).toMatchObject({ event: "summary", ok: true, stepsDone: 8 });
    expect(demo.survivors).toEqual([]);
  });

  it("reports a node that leaves and a node that crashes while it stays up", async () => {
    await using demo = new DemoRun(["--json", "--keep"]);
    await demo.until(staysUp);
    const [leaver, crashed] = demo.survivors as [number, number];
    process.kill(leaver, "SIGTERM");
    await demo.until(({ event, code }) => event === "exited" && code === 0 && demo.survivors.length === 2);
    process.kill(crashed, "SIGKILL");
    const name = nameOf(demo, crashed);
    await demo.until(({ event, node, signal }) => event === "exited" && node === name && signal === "SIGKILL");
    demo.signal("SIGTERM");
    expect(await demo.exited).toEqual({ code: 0, signal: null });
    expect(demo.survivors).toEqual([]);
  });

  it("shows the removal of a node that the user kills, and the other nodes still leave quickly", async () => {
    await using demo = new DemoRun(["--json", "--keep", "--discovery", "file"]);
    await demo.until(staysUp);
    const pid = demo.survivors[0] as number;
    const { node, address } = demo.events.findLast((event) => event.pid === pid) as DemoEvent;
    const before = demo.events.length;
    process.kill(pid, "SIGKILL");
    const seenBy = (witness: unknown) =>
      demo.events
        .slice(before)
        .filter((event) => event.node === witness && event.address === address)
        .flatMap(({ reachability, to }) => reachability ?? to ?? []);
    const witnesses = () => [...new Set(demo.events.slice(before).flatMap((event) => event.node ?? []))];
    const others = () => witnesses().filter((witness) => witness !== node);
    await until(
      () => others().filter((witness) => seenBy(witness).includes("removed")).length === 2,
      "both others have seen it removed",
    );
    // A slower node may receive the gossip before it detects the failure itself.
    expect(others().map(seenBy)).toContainEqual(["unreachable", "down", "removed"]);
    demo.signalGroup("SIGINT");
    expect(await demo.exited).toEqual({ code: 0, signal: null });
    // Waiting for the killed node would take the whole time-out of a leave.
    const farewell = demo.events.find(({ event, step }) => event === "step-done" && step === 8);
    expect(farewell?.tookMs).toBeLessThan(2_000);
  });

  it("lets other programs discover a replacement, but not the node it replaced", async () => {
    await using demo = new DemoRun(["--json", "--keep", "--discovery", "mdns"]);
    await demo.until(staysUp);
    const { discovery: plan } = demo.events[0] as unknown as { discovery: MdnsPlan };
    const listening = demo.events.filter(
      ({ event, pid }) => event === "listening" && demo.survivors.includes(pid as number),
    );
    const alive = listening.map(({ incarnation }) => incarnation).toSorted();
    await using outsider = mdnsDiscovery({ service: plan.service, interfaces: [plan.interface], port: plan.port });
    // The replacement announces itself after it has checked that its name is unique.
    for await (const listing of outsider.subscribe({ signal: AbortSignal.timeout(FIND_LIMIT_MS) })) {
      if (listing.length === alive.length) {
        expect(listing.map(({ id }) => id).toSorted()).toEqual(alive);
        demo.signalGroup("SIGINT");
        expect(await demo.exited).toEqual({ code: 0, signal: null });
        return;
      }
    }
    expect.unreachable(`The nodes were not all found within ${FIND_LIMIT_MS} ms.`);
  });

  it("ends immediately at the second Ctrl-C", async () => {
    await using demo = new DemoRun(["--json", "--keep", "--discovery", "file", "--step-timeout", "3600"]);
    await demo.until(staysUp);
    // A stopped process cannot leave, so the shutdown would never end.
    pauseProcess(demo.survivors[0] as number);
    demo.signalGroup("SIGINT");
    await demo.until(({ event, step }) => event === "step" && step === 8);
    let over = false;
    void demo.exited.then(() => {
      over = true;
    });
    await until(() => {
      if (!over) demo.signalGroup("SIGINT");
      return over;
    }, "the demonstration has ended");
    expect(await demo.exited).toEqual({ code: 130, signal: null });
    await until(() => groupIsEmpty(demo.pid), "no process is left");
  });
});

describe("the demonstration leaves no process and no file", () => {
  it.each([
    ["SIGINT", 130],
    ["SIGTERM", 143],
    ["SIGHUP", 129],
  ] as const)("when %s interrupts it, and exits with the code for that signal", async (signal, code) => {
    await using demo = new DemoRun(["--json", "--discovery", "file"]);
    await demo.until(({ event }) => event === "found");
    demo.signal(signal);
    expect(await demo.exited).toEqual({ code, signal: null });
    expect(demo.survivors).toEqual([]);
    expect(readdirSync(demo.folder)).toEqual([]);
  });

  it.each([1, 2, 3, 4, 5, 6])("when Ctrl-C interrupts it as step %i begins", async (number) => {
    await using demo = new DemoRun(["--json", "--discovery", "file"]);
    await demo.until(({ event, step }) => event === "step" && step === number);
    demo.signalGroup("SIGINT");
    expect(await demo.exited).toEqual({ code: 130, signal: null });
    await until(() => groupIsEmpty(demo.pid), "no process is left");
    expect(readdirSync(demo.folder)).toEqual([]);
  });

  it.each([
    ["mdns", "begin", ({ event }: DemoEvent) => event === "listening"],
    ["mdns", "are a cluster", staysUp],
    ["file", "begin", ({ event }: DemoEvent) => event === "listening"],
    ["file", "are a cluster", staysUp],
  ])("when it is killed with --discovery %s while the nodes %s", async (discovery, _when, moment) => {
    await using demo = new DemoRun(["--json", "--keep", "--discovery", discovery]);
    await demo.until(moment);
    expect(demo.survivors).not.toEqual([]);
    demo.signal("SIGKILL");
    expect(await demo.exited).toEqual({ code: null, signal: "SIGKILL" });
    await until(() => groupIsEmpty(demo.pid), "no process is left");
    await until(() => readdirSync(demo.folder).length === 0, "no file is left");
  });
});

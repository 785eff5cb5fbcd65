import { SWIM_PRESETS } from "@rollcall/swim";
import { seededRandom, VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { defaultSettings } from "../../../cluster/src/setting-rules.js";
import { noDowning } from "../../src/downing/index.js";
import { ClusterCore } from "../../src/node/cluster-core.js";
import { entry, inShort, node } from "../support/nodes.js";

describe("changes during the notification of another change", () => {
  it("a change that a listener causes is reported after the current one, and updates the leader", () => {
    const { gossip, leadership, formation, tombstones } = defaultSettings();
    const reported: string[] = [];
    const core = new ClusterCore({
      failureDetector: SWIM_PRESETS.lan,
      self: node(3),
      clock: new VirtualClock(),
      random: seededRandom(1),
      gossip,
      leadership,
      formation,
      listed: { hasUntried: () => false, tryAll: () => {} },
      downing: noDowning(),
      tombstones,
      send: () => {},
      isConnected: () => true,
      note: () => {},
      onChange: (change) => {
        reported.push(inShort(change));
        // Like a failure detector that is told to stop monitoring the fourth node, and finds that the time limit of
        // the first one is over.
        if (reported.at(-1) === "4: up → down") core.setReachability(node(1).id, "unreachable");
      },
      onSettled: () => {},
    });
    core.start();
    const entries = [1, 2, 3, 4].map((number) => entry(number, "up", number));
    core.receive(node(2), { kind: "push", entries, forward: false, greeting: false });
    expect(core.leader?.node.host).toBe("10.0.0.1");
    reported.length = 0;
    core.moveTo(node(4).id, "down");
    expect(reported.slice(0, 3)).toEqual(["4: up → down", "1: unreachable", "leader 1 → 2"]);
    expect(core.leader?.node.host).toBe("10.0.0.2");
    core.stop();
  });
});

import { createRequire } from "node:module";
import { join } from "node:path";
import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import { LAST_RELEASE } from "../../../released/releases.ts";
import { findRelease } from "../../../released/support/released-packages.ts";
import { SECRET } from "../../lib/secret.ts";
import type { Candidate, Order } from "../candidate.ts";

const release = await findRelease(LAST_RELEASE);
const require = createRequire(join(release.folder, "package.json"));
const { ClusterSystem } = require("@rollcall/cluster") as typeof Cluster;
const { DistributedActor } = require("@rollcall/cluster/actors") as typeof Actors;

class Desk extends DistributedActor.with("place") {
  async place(order: Order): Promise<number> {
    return order.id;
  }
}

const start = () =>
  ClusterSystem.start("bench", (settings) => {
    settings.node.port = 0;
    settings.secret = SECRET;
  });

/** The same calls as Rollcall's, with the packages of the last release. */
export const candidate: Candidate = {
  async serve() {
    const system = await start();
    return `${system.cluster.self.address} ${system.spawn(Desk)}`;
  },
  async connect(given) {
    const [address = "", desk = ""] = given.split(" ");
    const system = await start();
    await system.cluster.join(address);
    await system.cluster.joined();
    const ref = system.resolve(Desk, desk);
    return (order) => ref.place(order);
  },
};

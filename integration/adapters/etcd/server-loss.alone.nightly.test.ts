import { it } from "vitest";
import { serverLoss } from "../../harness/registries/server-loss.ts";
import { threeMembers } from "./three-members.ts";
import { etcdNew } from "./versions.ts";

const { program } = await etcdNew();
if (program) {
  serverLoss(threeMembers(program, "url"));
  serverLoss(threeMembers(program, "client"), ["killed", "cut off", "no quorum"]);
} else it.skip("etcd loses a server");

import { nodeVersions, RUNNING_NODE } from "./node-versions.ts";
import { describePackedPrograms } from "./packed-programs.ts";

const [oldest = RUNNING_NODE] = await nodeVersions();

describePackedPrograms(oldest);

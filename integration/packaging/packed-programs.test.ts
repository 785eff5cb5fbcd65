import { RUNNING_NODE } from "./node-versions.ts";
import { describePackedPrograms } from "./packed-programs.ts";

describePackedPrograms(RUNNING_NODE);

import { describeInstallLines } from "./install-lines.ts";
import { NPM } from "./managers.ts";

describeInstallLines(NPM);

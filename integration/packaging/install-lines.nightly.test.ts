import { beforeAll } from "vitest";
import { describeInstallLines } from "./install-lines.ts";
import { installManagers, MANAGERS, NPM } from "./managers.ts";

beforeAll(installManagers);

for (const manager of MANAGERS) if (manager !== NPM) describeInstallLines(manager);

import * as vitest from "vitest";
import { discoveryConformance } from "../src/index.js";
import { smallHarness, startServer } from "./small/harness.ts";
import { runner } from "./support/vitest-runner.js";

const server = await startServer();
vitest.afterAll(() => void server.process.kill());

discoveryConformance(runner, smallHarness(server.port));

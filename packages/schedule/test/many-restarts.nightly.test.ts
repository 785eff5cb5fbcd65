import { it } from "vitest";
import { forAllSeeds } from "../../membership/test/support/seeds.js";
import { rollingRestart } from "./support/job-world.js";

it("a hundred rolling restarts neither skip nor double a run", () => forAllSeeds(100, rollingRestart), 300_000);

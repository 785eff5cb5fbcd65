import { nightlySeeds } from "../tools/input/plan.ts";
import { LAST_RELEASE } from "./releases.ts";
import { userInputBeside } from "./suites/user-input.ts";

await userInputBeside(LAST_RELEASE, () => nightlySeeds(6));

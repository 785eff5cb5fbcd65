import { LAST_RELEASE } from "./releases.ts";
import { userInputBeside } from "./suites/user-input.ts";

// One seed for each path. The night has all combinations of paths and setups.
await userInputBeside(LAST_RELEASE, (path) => [1 + (path % 6)]);

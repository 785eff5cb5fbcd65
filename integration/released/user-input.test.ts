import { userInputBeside } from "./suites/user-input.ts";

// One seed for each path. The night has all combinations of paths and setups.
await userInputBeside((path) => [1 + (path % 6)]);

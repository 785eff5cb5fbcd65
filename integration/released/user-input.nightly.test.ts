import { nightlySeeds } from "../tools/input/plan.ts";
import { userInputBeside } from "./suites/user-input.ts";

await userInputBeside(() => nightlySeeds(6));

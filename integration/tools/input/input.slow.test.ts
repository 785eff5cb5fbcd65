import { gateSeeds } from "./plan.ts";
import { inputIsOnlyData } from "./suite.ts";

inputIsOnlyData(gateSeeds);

import { nightlySeeds } from "./plan.ts";
import { inputIsOnlyData } from "./suite.ts";

inputIsOnlyData(() => nightlySeeds(18));

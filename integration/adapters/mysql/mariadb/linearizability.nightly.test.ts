import { mariadb } from "../programs.ts";
import { trialWithFailover } from "../trial.ts";

await trialWithFailover(mariadb);

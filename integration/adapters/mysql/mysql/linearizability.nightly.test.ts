import { mysql } from "../programs.ts";
import { trialWithFailover } from "../trial.ts";

await trialWithFailover(mysql);

import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { ecs } from "./registry.ts";

faultMatrix(ecs);

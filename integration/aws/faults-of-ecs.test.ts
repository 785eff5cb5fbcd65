import { faultMatrix } from "../registries/fault-matrix.ts";
import { ecs } from "./registry.ts";

faultMatrix(ecs);

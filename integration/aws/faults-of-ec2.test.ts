import { faultMatrix } from "../registries/fault-matrix.ts";
import { ec2 } from "./registry.ts";

faultMatrix(ec2);

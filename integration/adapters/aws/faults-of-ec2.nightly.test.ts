import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { ec2 } from "./registry.ts";

faultMatrix(ec2);

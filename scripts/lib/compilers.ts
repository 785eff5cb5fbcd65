import { join } from "node:path";
import { REPOSITORY } from "./workspace.ts";

/** The `tsc` of each major version of TypeScript that programs can use. */
export const COMPILERS = {
  5: join(REPOSITORY, "integration/toolchains/node_modules/typescript-5/bin/tsc"),
  6: join(REPOSITORY, "integration/toolchains/node_modules/typescript-6/bin/tsc"),
  7: join(REPOSITORY, "node_modules/.bin/tsc"),
} as const;

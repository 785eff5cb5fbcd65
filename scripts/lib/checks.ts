import { testStep } from "./chosen-tests.ts";
import type { Step } from "./steps.ts";

/** What the files alone decide. These checks need nothing but the build and the libraries of `integration/`. */
export const LOCAL_CHECKS: readonly Step[] = [
  { name: "lint", command: ["npm", "run", "--silent", "lint"] },
  { name: "dependencies", command: ["node", "scripts/check-dependencies.ts"] },
  { name: "types", command: ["tsc", "-p", "."] },
  { name: "integration-types", command: ["tsc", "-p", "integration"] },
  { name: "unused", command: ["knip", "--no-config-hints"] },
  { name: "exports", command: ["node", "scripts/exports.ts", "--check"] },
  { name: "examples", command: ["node", "scripts/check-examples.ts"] },
  { name: "reference", command: ["node", "scripts/reference.ts", "--check"] },
  { ...testStep("checks"), name: "docs" },
];

/** The checks that download programs or signatures. */
export const ONLINE_CHECKS: readonly Step[] = [
  { name: "workflows", command: ["node", "integration/tools/workflows/main.ts"] },
  { name: "supply-chain", command: ["node", "scripts/check-supply-chain.ts"] },
];

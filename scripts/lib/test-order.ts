import { relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { REPOSITORY } from "./workspace.ts";

/** Short files that run a long series of cases. In a fresh clone, vitest takes the size of a file for its duration. */
const LONG =
  /(conformance|variants|faults|incidents|linearizability|tutorial|readme|mutants|deployments|create-discovery)/;

/** Long files begin first, because they would otherwise run alone at the end. */
export function compareTests(a: string, b: string): number {
  return Number(LONG.test(b)) - Number(LONG.test(a));
}

/** Applies {@link compareTests} within each project. */
export class TestOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const projects = sorted.map(({ project }) => project);
    return sorted.sort(
      (a, b) =>
        projects.indexOf(a.project) - projects.indexOf(b.project) ||
        compareTests(relative(REPOSITORY, a.moduleId), relative(REPOSITORY, b.moduleId)),
    );
  }
}

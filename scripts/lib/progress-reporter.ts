import { MinimalReporter, type TestModule, type TestSpecification } from "vitest/node";

/** The longest time without a line, in milliseconds. */
const SILENCE_MS = process.stdout.isTTY ? 5_000 : 20_000;
/** How many files with skipped tests are named. */
const MAX_SKIPPED = 10;

/**
 * Prints a line after each tenth of the files, and when nothing else was printed for some seconds. Failures with their
 * output, and the counts, come from vitest's minimal reporter.
 */
export default class ProgressReporter extends MinimalReporter {
  /** The files that have begun and not ended, oldest first. */
  readonly #running = new Set<string>();
  #files = 0;
  #ended = 0;
  #failed = 0;
  #timer: NodeJS.Timeout | undefined;

  override onTestRunStart(specifications: readonly TestSpecification[]): void {
    super.onTestRunStart(specifications);
    this.#running.clear();
    this.#files = specifications.length;
    this.#ended = 0;
    this.#failed = 0;
    this.#timer = setInterval(() => this.#print(true), SILENCE_MS).unref();
  }

  override onTestModuleQueued(module: TestModule): void {
    super.onTestModuleQueued(module);
    this.#running.add(module.relativeModuleId);
  }

  override onTestModuleEnd(module: TestModule): void {
    super.onTestModuleEnd(module);
    this.#running.delete(module.relativeModuleId);
    if (module.state() === "failed") {
      this.#failed++;
      // The details follow at the end of the run, which can be half an hour away.
      const [test] = module.children.allTests("failed");
      const [error] = test?.result().errors ?? module.errors();
      this.log(`Failed: ${module.relativeModuleId} > ${test?.fullName ?? ""}: ${error?.message.slice(0, 300) ?? ""}`);
    }
    const tenths = () => Math.floor((10 * this.#ended) / this.#files);
    const before = tenths();
    this.#ended++;
    if (tenths() === before) return;
    this.#print(false);
    this.#timer?.refresh();
  }

  override onTestRunEnd(...args: Parameters<MinimalReporter["onTestRunEnd"]>): void {
    clearInterval(this.#timer);
    super.onTestRunEnd(...args);
    const skipped = args[0]
      .map((module) => ({ file: module.relativeModuleId, tests: [...module.children.allTests("skipped")].length }))
      .filter(({ tests }) => tests > 0)
      .sort((a, b) => b.tests - a.tests);
    if (skipped.length === 0) return;
    this.log("Skipped tests:");
    for (const { file, tests } of skipped.slice(0, MAX_SKIPPED)) this.log(`  ${tests} in ${file}`);
    if (skipped.length > MAX_SKIPPED) this.log(`  and some in ${skipped.length - MAX_SKIPPED} more files`);
  }

  #print(namesOldest: boolean): void {
    const seconds = String(Math.round((performance.now() - this.start) / 1000)).padStart(5);
    const [oldest] = this.#running;
    const failures = this.#failed > 0 ? `, ${this.#failed} with failures` : "";
    const running = namesOldest && oldest !== undefined ? `, running ${oldest}` : "";
    this.log(`${seconds} s  ${this.#ended} of ${this.#files} files${failures}${running}`);
  }
}

import { type ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { TEST_ISOLATION, type TestIsolation, testIsolation } from "@rollcall/cluster/internal";
import { requireSameVersion } from "@rollcall/core/internal";
import { IsolatedTest } from "./isolated-test.js";

/**
 * Gives each test a cluster and data of its own, on a real database: `afterEach(isolateTests())`. Applies to every node
 * that this test worker starts from now on, except simulated nodes. The nodes get a system name of their own and free
 * ports on loopback. They keep discovery and leases in memory, and use the store of their backend.
 *
 * - It works with every backend, and with the node of the NestJS module. Without it, test files that share a database
 *   form one cluster, and a node with a backend warns of that.
 * - The system name gets a suffix, such as `shop.test-…`, which separates the stored data.
 * - A child process cannot join the test's cluster.
 * - After a test, `gracefulShutdown` closes its servers, and does not end the process.
 * - Only the data of `store: true` is deleted. A store that you pass yourself keeps the separate data of each test.
 * - If you give the backend your own `pool` or `client`, keep it open until the data is deleted.
 * - After a killed run, the next run starts at once. Later runs delete the killed run's data when it is a day old.
 *
 * @returns the function that ends a test. It shuts down the test's nodes and deletes their records, and rejects if the
 * database fails. Nodes that start later form a new cluster without data
 */
export function isolateTests(): () => Promise<void> {
  requireSameVersion("@rollcall/testkit", ClusterSystem.prototype);
  const isolation = (testIsolation() as Isolation | undefined) ?? new Isolation();
  Object.assign(globalThis, { [TEST_ISOLATION]: isolation });
  return () => isolation.endTest();
}

/** Passes each node to the current test, which begins with its first node. */
class Isolation implements TestIsolation {
  readonly exempt = new WeakSet<ClusterSettings>();
  #test: IsolatedTest | undefined;

  adapt(name: string, settings: ClusterSettings): string {
    return this.#current.adapt(name, settings);
  }

  afterTest(end: () => Promise<unknown>): void {
    this.#current.nodeEndings.push(end);
  }

  async endTest(): Promise<void> {
    const test = this.#test;
    this.#test = undefined;
    await test?.end();
  }

  get #current(): IsolatedTest {
    this.#test ??= new IsolatedTest();
    return this.#test;
  }
}

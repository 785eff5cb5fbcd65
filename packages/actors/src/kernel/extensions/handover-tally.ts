/** How far a node that leaves has come with its singletons and entities. */
export class HandoverTally {
  /** When the handover of a leaving node has to be over, by the node's clock. */
  deadline = Infinity;
  /** Whether the shutdown has begun. States that are lost before do not count. */
  hasBegun = false;
  /** Number of handovers in progress. */
  pending = 0;
  lostStates = 0;
  /** Above 0 if a call, a hook or the run of a job was given up, or if an actor failed while it stopped. */
  cutActors = 0;
  /** The highest `hookTimeoutMs` of all types. A handover may take that long. */
  longestHookMs = 0;
  /** Number of singletons and entities that run. */
  instances = 0;

  begin(): void {
    this.hasBegun = true;
  }

  endBy(deadline: number): void {
    this.deadline = deadline;
  }

  allowHooks(timeoutMs: number): void {
    this.longestHookMs = Math.max(this.longestHookMs, timeoutMs);
  }

  countPending(change: 1 | -1): void {
    this.pending += change;
  }

  countInstances(change: 1 | -1): void {
    this.instances += change;
  }

  cut(): void {
    if (this.hasBegun) this.cutActors++;
  }

  lose(states: number): void {
    if (this.hasBegun) this.lostStates += states;
  }
}

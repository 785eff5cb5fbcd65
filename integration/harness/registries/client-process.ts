import { fileURLToPath } from "node:url";
import type { ServiceInstance } from "@rollcall/core";
import type { ChildOptions } from "../processes/child.ts";
import { NodeProcess } from "../processes/node-process.ts";
import type { AdapterSetup } from "../processes/parent.ts";

const PROGRAM = fileURLToPath(new URL("programs/client.ts", import.meta.url));

export interface ClientSetup extends AdapterSetup {
  readonly announce?: ServiceInstance;
}

export type ClientEvent =
  | { readonly kind: "listing"; readonly ids: readonly string[] }
  /** The code of the error that ended its session. */
  | { readonly kind: "trouble"; readonly code: string }
  | { readonly kind: "announced" }
  | { readonly kind: "heap"; readonly bytes: number }
  | { readonly kind: "disposed" };

/** A process with a supervised subscription. On SIGTERM, it disposes everything. */
export class ClientProcess extends NodeProcess<ClientEvent> {
  constructor(setup: ClientSetup, options: ChildOptions) {
    super(PROGRAM, { ...options, setup, flags: ["--expose-gc"] });
  }

  /** Resolves when the newest listing contains exactly these ids, in any order. */
  async lists(ids: readonly string[], withinMs?: number): Promise<void> {
    const wanted = [...ids].sort().join();
    await this.latestEvent("listing", (listing) => listing.ids.join() === wanted, withinMs);
  }

  /** Whether any listing was empty. */
  get hasListedNothing(): boolean {
    return this.events("listing").some(({ ids }) => ids.length === 0);
  }

  /** Resolves with the code of the error that ended its first session. */
  async noticesTrouble(): Promise<string> {
    return (await this.firstEvent("trouble")).code;
  }

  /** The size of its heap after a garbage collection, in bytes. */
  async heap(): Promise<number> {
    this.signal("SIGUSR2");
    return (await this.nextEvent("heap")).bytes;
  }

  /** Changes its time of day: first by an hour forward, then by a day back. */
  jump(): void {
    this.signal("SIGHUP");
  }
}

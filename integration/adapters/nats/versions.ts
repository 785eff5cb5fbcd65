import { findServer } from "../../../scripts/lib/server-report.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { findNats, type NatsAge } from "../../harness/servers/nats.ts";

export interface NatsVersion {
  readonly name: string;
  /** Undefined if this version is not available. */
  readonly program: Program | undefined;
}

async function version(age: NatsAge, name: string): Promise<NatsVersion> {
  return { name, program: await findServer(`nats-${age}`, () => findNats(age)) };
}

/** The version of Debian 12, and the newest. */
export const [oldNats, newNats] = await Promise.all([version("old", "NATS 2.9"), version("new", "the newest NATS")]);
export const natsVersions = [oldNats, newNats] as const;

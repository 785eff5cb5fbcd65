import { findServer } from "../../../scripts/lib/server-report.ts";
import { type EtcdAge, findEtcd } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";

export interface EtcdVersion {
  readonly name: string;
  /** Undefined if this version is not available. */
  readonly program: Program | undefined;
}

async function version(age: EtcdAge): Promise<EtcdVersion> {
  const program = await findServer(`etcd-${age}`, () => findEtcd(age));
  const [number = age] = /\d+\.\d+\.\d+/.exec(program?.description ?? "") ?? [];
  return { name: `etcd ${number}`, program };
}

/** The version of Debian, which is the oldest supported one. */
export const etcdOld = () => version("old");
export const etcdNew = () => version("new");
/** Both versions. */
export const etcdVersions = () => Promise.all([etcdOld(), etcdNew()]);

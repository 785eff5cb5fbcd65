import { findServer } from "../../../scripts/lib/server-report.ts";
import { findRedis, findValkey, type Redis } from "../../harness/servers/redis.ts";

export interface RedisVersion {
  readonly name: string;
  /** Undefined if this server is not available. */
  readonly program: Redis | undefined;
}

/** Redis as in Debian 12. */
export const redis: RedisVersion = { name: "Redis 7.0", program: await findServer("redis", findRedis) };
export const valkey: RedisVersion = { name: "Valkey 8.0", program: await findServer("valkey", findValkey) };

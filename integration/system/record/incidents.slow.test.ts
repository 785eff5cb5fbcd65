import { describe } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { postgresRegistry } from "../../adapters/postgres/registry.ts";
import { findFaultyNetworks } from "../../harness/network/site.ts";
import { findPostgres, type Postgres } from "../../harness/servers/postgres.ts";
import { playIncidents } from "./support/incidents.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const postgres = await findServer("postgres", findPostgres);

describe.skipIf(!namespaces || !postgres)("processes with postgresBackend", () => {
  playIncidents("postgres", () => postgresRegistry(postgres as Postgres), [
    "the only machine loses its network, and is replaced",
  ]);
});

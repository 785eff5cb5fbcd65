/** The row of `refusal-table.test.ts` beside the command `nats`, whose build takes minutes. */
import { it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { refusalTable } from "../../harness/registries/refusal-table.ts";
import { findProgram } from "../../harness/servers/find-program.ts";
import { run } from "../../harness/servers/run.ts";
import { natsRegistry } from "./registry.ts";
import { newNats } from "./versions.ts";

const module = "github.com/nats-io/natscli";
const go = { name: "nats", module, package: `${module}/nats`, version: "v0.2.4" };
const cli = await findServer("nats-client", () =>
  findProgram({ program: "nats", versionArguments: ["--version"], go }),
);

if (cli && newNats.program) {
  refusalTable<{ url: string | string[]; auth: { user: string; pass: string } }>(
    natsRegistry(newNats.name, newNats.program),
    {
      servers: "url",
      client: ({ auth, url: servers }) =>
        run([
          cli.path,
          "--no-context",
          `--server=${servers}`,
          `--user=${auth.user}`,
          `--password=${auth.pass}`,
          "publish",
          "rollcall.orders.test",
          "text",
        ]),
      // `nats publish` fails if it happens to ask a server first that does not know the credential. It checks
      // `LastError`, which `connect` in nats.go 1.43 does not clear when the next server accepts.
      clientSurvives: ["is down", "has an untrusted certificate"],
    },
  );
} else it.skip("NATS beside its own client, when a server refuses");

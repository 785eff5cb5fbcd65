/**
 * Takes the `settings.tls` of two nodes as JSON. The first node dials the second one. Prints `joined`, or the code of the
 * first TLS error that the first node logs.
 */
import { ClusterSystem, quietLogger } from "@rollcall/cluster";

function finish(outcome: string): void {
  console.log(outcome);
  process.exit();
}

function warn(details: object): void {
  const code = /TLS_[A-Z_]+|CERTIFICATE_REFUSED/.exec(JSON.stringify(details))?.[0];
  if (code !== undefined) finish(code);
}

const start = (tls = "", logger = quietLogger) =>
  ClusterSystem.start("runtimes", (settings) => {
    settings.node.port = 0;
    settings.tls = JSON.parse(tls);
    settings.logger = logger;
  });
const [first, second] = [await start(process.argv[2], { ...quietLogger, warn }), await start(process.argv[3])];
await first.cluster.join(second.cluster.self.address);
finish("joined");

/** Prints the outcome of a lookup for each URL among its arguments. */
import { mysqlDiscovery } from "@rollcall/mysql";
import { postgresDiscovery } from "@rollcall/postgres";

for (const url of process.argv.slice(2)) {
  const create = url.startsWith("mysql:") ? mysqlDiscovery : postgresDiscovery;
  await using discovery = create({ service: "orders", url, timeoutMs: 20_000 });
  const outcome = await discovery.lookup().then(
    () => "fine",
    ({ code, message }) => `${code}: ${message}`,
  );
  console.log(outcome);
}

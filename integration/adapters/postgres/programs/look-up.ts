/** Prints the outcome of a lookup for each URL among its arguments. */
import { postgresDiscovery } from "@rollcall/postgres";

for (const url of process.argv.slice(2)) {
  await using discovery = postgresDiscovery({ service: "orders", url, timeoutMs: 20_000 });
  const outcome = await discovery.lookup().then(
    () => "fine",
    ({ code, message }) => `${code}: ${message}`,
  );
  console.log(outcome);
}

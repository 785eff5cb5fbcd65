import { readFile } from "node:fs/promises";

const DASHBOARD = new URL("../../../packages/management/grafana/rollcall.json", import.meta.url);

interface Panel {
  readonly title: string;
  readonly targets?: readonly { readonly expr: string }[];
}

/** What Grafana puts in place of `$__rate_interval`. */
const RATE_INTERVAL = "10s";

/** All expressions of the dashboard, with the values of its variables. */
export async function dashboardExpressions(variables: Readonly<Record<string, string>>) {
  const { panels } = JSON.parse(await readFile(DASHBOARD, "utf8")) as { readonly panels: readonly Panel[] };
  const textOf = (name: string) => {
    const value = { ...variables, __rate_interval: RATE_INTERVAL }[name];
    if (value === undefined) throw new Error(`the dashboard has no variable ${name}`);
    return value;
  };
  return panels.flatMap(({ targets = [], title }) =>
    targets.map(({ expr }) => ({ title, expression: expr.replaceAll(/\$(\w+)/g, (_, name: string) => textOf(name)) })),
  );
}

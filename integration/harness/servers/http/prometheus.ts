import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort } from "../../ports.ts";
import type { FindProgramOptions } from "../find-program.ts";
import { findProgramSet, type ProgramSet } from "../install/debian-server.ts";
import { answers, ServerProcess } from "../server-process.ts";

export type Prometheus = ProgramSet<"prometheus" | "promtool">;

/** @throws Error if Prometheus is not available, with the reason */
export function findPrometheus(options?: FindProgramOptions): Promise<Prometheus> {
  return findProgramSet(
    {
      name: "prometheus",
      paths: { prometheus: "usr/bin/prometheus", promtool: "usr/bin/promtool" },
      versionArguments: ["--version"],
      packages: ["prometheus"],
    },
    options,
  );
}

/** A time series with its latest value. */
export interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [time: number, value: string];
}

export interface Alert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly state: "pending" | "firing";
}

export interface PrometheusTargets {
  /** Each as `host:port`, or the whole `scrape_configs`. */
  readonly targets: readonly string[] | { readonly jobs: readonly object[] };
  /** The token for all targets. */
  readonly token: string;
  /** The content of a file with alert rules. */
  readonly rules: string;
}

/** Prometheus on this machine. It scrapes the targets and evaluates the rules several times a second. */
export class PrometheusServer implements AsyncDisposable {
  readonly port: number;
  readonly #process: ServerProcess;

  private constructor(port: number, process: ServerProcess) {
    this.port = port;
    this.#process = process;
  }

  static async start({ programs, env }: Prometheus, { rules, targets, token }: PrometheusTargets) {
    const port = await freePort();
    const process = await ServerProcess.start("prometheus", async (folder) => {
      const config = {
        global: { scrape_interval: "500ms", scrape_timeout: "500ms", evaluation_interval: "500ms" },
        rule_files: ["rules.yaml"],
        scrape_configs:
          "jobs" in targets
            ? targets.jobs
            : [{ job_name: "rollcall", authorization: { credentials_file: "token" }, static_configs: [{ targets }] }],
      };
      // JSON is YAML.
      await writeFile(join(folder, "prometheus.yaml"), JSON.stringify(config));
      await writeFile(join(folder, "rules.yaml"), rules);
      await writeFile(join(folder, "token"), token);
      const options = [
        `--config.file=${join(folder, "prometheus.yaml")}`,
        `--storage.tsdb.path=${join(folder, "data")}`,
        `--web.listen-address=127.0.0.1:${port}`,
      ];
      return {
        command: [programs.prometheus, ...options],
        env,
        ready: (_child, signal) => answers(() => get(port, "/-/ready", signal), signal),
      };
    });
    return new PrometheusServer(port, process);
  }

  /** Evaluates an expression now. @throws Error if it is invalid, with Prometheus' message */
  async query(expression: string): Promise<readonly Series[]> {
    const response = await get(this.port, `/api/v1/query?${new URLSearchParams({ query: expression })}`);
    return ((await response.json()) as { readonly data: { readonly result: readonly Series[] } }).data.result;
  }

  async alerts(): Promise<readonly Alert[]> {
    const response = await get(this.port, "/api/v1/alerts");
    return ((await response.json()) as { readonly data: { readonly alerts: readonly Alert[] } }).data.alerts;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process[Symbol.asyncDispose]();
  }
}

async function get(port: number, path: string, signal?: AbortSignal): Promise<Response> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, signal === undefined ? {} : { signal });
  if (!response.ok) throw new Error(`${response.status} ${path}: ${await response.text()}`);
  return response;
}

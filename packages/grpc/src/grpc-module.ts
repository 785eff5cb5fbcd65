import * as installed from "@grpc/grpc-js";
import { callSafely, type DiscoveryError, describeThrown, type OptionRule } from "@rollcall/core";

/** The part of `@grpc/grpc-js` that the resolver uses. The module of each supported version has this shape. */
export interface GrpcModule {
  readonly Metadata: new () => object;
  readonly experimental: {
    registerResolver(scheme: string, resolver: never): void;
    log(severity: number, message: string): void;
  };
}

export const installedGrpc: GrpcModule = installed;

export const grpcModuleRule: OptionRule = {
  what: 'the module of `import * as grpc from "@grpc/grpc-js"`',
  holds: (value) => typeof (value as Partial<GrpcModule> | null)?.experimental?.registerResolver === "function",
};

export type Report = (problem: DiscoveryError) => void;

/** Passes problems to `report`, or else to the logger of grpc-js. An error of `report` is logged and stops nothing. */
export function reporter(grpc: GrpcModule, report: Report | undefined): Report {
  const log = (message: string) => grpc.experimental.log(installed.logVerbosity.ERROR, `@rollcall/grpc: ${message}`);
  if (report === undefined) return (problem) => log(`${problem.code}: ${problem.message}`);
  return (problem) =>
    callSafely(
      () => report(problem),
      (error) => log(`report failed: ${describeThrown(error)}`),
    );
}

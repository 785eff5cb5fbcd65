import { ClusterError, checkSecret, settingOf } from "@rollcall/membership/internal";
import type { UsedBackend } from "../backend/use-backend.js";

/** `${NAME}`, `$(command)`, `$NAME`, `%NAME%`, `{{ name }}`, `<name>`, and references to secret stores. */
const PLACEHOLDER =
  /^["']?(\$\{.*\}|\$\(.*\)|\$[A-Z_][A-Z\d_]*|%\w+%|\{\{.*\}\}|<[\w -]+>|op:\/\/.+|arn:aws[\w-]*:.+|@Microsoft\.KeyVault\(.*\))["']?$/;

/** Whether a secret is a string that a shell or a template should have replaced. */
export function isPlaceholder(secret: string | Uint8Array): boolean {
  return typeof secret === "string" && PLACEHOLDER.test(secret.trim());
}

/**
 * The secrets in a variable or its file: separated by commas or lines, without the spaces and quotes around them. If one
 * part cannot be a secret, the comma belongs to the secret.
 */
export function secretsIn(value: string): string[] {
  const parts = value.split(/[,\r\n]/).map(bare);
  // A shell removes quotes around the whole list, but `docker --env-file` keeps them.
  const list = parts.some((part) => /^["']/.test(part))
    ? bare(value)
        .split(/[,\r\n]/)
        .map(bare)
    : parts;
  return [list.filter((part) => part !== ""), [bare(value)]].find(areSecrets) ?? [value];
}

/** Adds the name of the variable to the error of a setting that comes from one. */
export function namingVariables(error: unknown, { secretVariable, settings }: UsedBackend): unknown {
  if (!(error instanceof ClusterError)) return error;
  const variables: Record<string, string | undefined> = {
    "settings.secret": secretVariable,
    "settings.transition": settings.includes("transition") ? "ROLLCALL_TRANSITION" : undefined,
  };
  const variable = variables[settingOf(error) ?? ""];
  return variable ? new ClusterError(error.code, `${variable} is unusable: ${error.message}`) : error;
}

function bare(text: string): string {
  return text.trim().replace(/^(["'])(.*)\1$/s, "$2");
}

function areSecrets(parts: readonly string[]): boolean {
  try {
    checkSecret(parts);
    return true;
  } catch {
    return false;
  }
}

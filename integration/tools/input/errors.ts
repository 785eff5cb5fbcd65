/** The code of an error, also of one that a method has thrown on another node. */
export function codeOf(error: unknown): string | undefined {
  const { code, remote } = Object(error) as { code?: string; remote?: { code?: string } };
  return remote?.code ?? code;
}

export const describe = (error: unknown) =>
  [codeOf(error), error instanceof Error ? error.message : String(error)].join(" ").trim();

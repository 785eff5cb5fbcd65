/** A value inside so many lists. */
export function nested(levels: number, innermost: unknown = 0): unknown {
  let value = innermost;
  for (let level = 0; level < levels; level++) value = [value];
  return value;
}

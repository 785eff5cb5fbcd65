/** The numbers of registered instances. */
export type Numbers = readonly number[];

export const numbersTo = (last: number): Numbers => Array.from({ length: last }, (_, index) => index + 1);
export const idOf = (number: number): string => `node-${number}`;

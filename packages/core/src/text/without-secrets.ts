const CREDENTIALS = [
  // Before a host: `postgres://user:password@host`, `user:password@host`.
  /(:\/\/|\b(?=[^\s:/@]+:(?!\/\/)))[^\s"']*(?=@)/g,
  /((?:bearer|basic) +(?=\S{8})|(?:password|passwd|pwd|secret|token|key)(?:=|["']: ?["']))[^\s"'&;,]+/gi,
  /()eyJ[\w.-]{9,}/g,
  /()-----BEGIN[\s\S]*/g,
];

/** Removes the credentials that clients of registries put into their error messages. */
export function withoutSecrets(text: string): string {
  return CREDENTIALS.reduce((shown, credentials) => shown.replace(credentials, "$1…"), text);
}

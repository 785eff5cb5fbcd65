/** Address and credentials of an API server. */
export interface Connection {
  /** Such as `https://10.96.0.1:443`, with or without a path. It has no credentials, because messages show it. */
  readonly url: string;
  /** `user:password` for HTTP basic authentication. */
  readonly auth?: string;
  /** Trusted authorities in PEM. Default: those of Node.js. */
  readonly ca?: string;
  /** Client certificate in PEM, with its key. */
  readonly cert?: string;
  readonly key?: string;
  readonly token?: string;
  /** For impersonation. */
  readonly headers?: Readonly<Record<string, string[]>>;
  /** The name in the server's certificate, if it differs from the URL's. */
  readonly servername?: string;
  /** Accept any server certificate. */
  readonly insecure?: boolean;
  /** Default namespace. */
  readonly namespace?: string;
  /** Where the credentials come from, for messages. */
  readonly source: string;
  /** Gets new credentials after the server has rejected these. Undefined if there can be no others yet. */
  readonly renew?: () => Promise<Connection>;
}

/** Called before each request, so that a rotated token or certificate is used. */
export type LoadConnection = () => Promise<Connection>;

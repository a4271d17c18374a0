/** Its message has no path, query or password, so it may be logged and shown to tenants. */
export class OutboundError extends Error {
  constructor(
    message: string,
    /** The system's or TLS's code, or `TimeoutError`, `untrusted`, `too-large`, `redirect` or `proxy`. */
    readonly code: string,
  ) {
    super(message)
  }
}

/** Keeps only the code of an error, because Bun's messages can quote the URL. */
export function unreachable(host: string, error: unknown, proxy?: URL): OutboundError {
  if (error instanceof OutboundError) return error
  const { code, name } = error as NodeJS.ErrnoException
  if (code === 'ERR_PROXY_TUNNEL') return proxyRefusal(host, (error as { status: number }).status)
  const reason = typeof code === 'string' ? code : name
  if (!/SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER_CERT|VERIFY_LEAF_SIGNATURE)/.test(reason))
    return new OutboundError(`${host} is unreachable${proxy ? ' through the proxy' : ''} (${reason})`, reason)
  const advice = 'install its CA on the host and restart Skein'
  return new OutboundError(`the certificate of ${host} is not trusted (${reason}): ${advice}`, 'untrusted')
}

export function proxyRefusal(host: string, status: number): OutboundError {
  const advice =
    status === 407 ? "check the user and password in the proxy's URL" : 'check that it allows this host and port'
  return new OutboundError(`the proxy did not connect to ${host} (status ${status}): ${advice}`, 'proxy')
}

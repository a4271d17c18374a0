import { shortId } from './listing.ts'

/** A blob had the wrong content, and was discarded. */
export class DigestMismatchError extends Error {}

/** The registry failed before it named an image, and no node has a copy that was pulled with these credentials. */
export class RegistryOutageError extends Error {}

/** A pull that no pod is waiting for needs the uplink outside the site's hours for bulk transfers. */
export class OutsideHoursError extends Error {
  constructor() {
    super("waiting for the site's hours for bulk transfers")
  }
}

/** The reason phrase is left out: HTTP/2 has none, and Cloudflare sends `<none>`. */
const statusPattern = /unexpected status (?:from \w+ request to|code) \S+: (\d{3})\b/
const unreachable =
  /failed to do request: | token: (?:Get|Post) "|dial tcp[ :]|read tcp |proxyconnect |unexpected EOF|context canceled|context deadline exceeded/
/** Since 2.3.9, containerd refuses some redirects. It words that as a failed request or a failed connection. */
const refusal = /pull access denied|: not found$|destination policy: /

/** The HTTP status that failed a pull. containerd 2.3 reports it only in the text of an error with the code Unknown. */
export function registryStatus({ message }: Error): number | undefined {
  const status = statusPattern.exec(message)?.[1]
  return status === undefined ? undefined : Number(status)
}

/** Whether the registry is unreachable or overloaded, and has not refused the pull. An unfamiliar text counts as a refusal. */
export function isOutage(error: Error): boolean {
  const status = registryStatus(error)
  if (status !== undefined) return status === 408 || status === 429 || status >= 500
  return unreachable.test(error.message) && !refusal.test(error.message)
}

/** For events and commands, about a pull that has a `fallbackReason`. */
export function fallbackText(id: string, reason: string): string {
  return `a copy from the cluster (${shortId(id)}) is used and may be outdated, because the registry failed: ${reason}`
}

export const dnsProviders = ['rfc2136', 'acme-dns', 'cloudflare'] as const

/** How an issuer answers DNS-01 challenges. */
export interface DnsSettings {
  provider: string
  /** `HOST[:PORT]` for RFC 2136, otherwise the URL of the API. */
  server?: string
  /** Secret. Its format depends on the provider. */
  key: string
  /** The addresses at which a record must be visible. If empty, the zone's name servers. */
  checkServers: string[]
}

/** Adds a TXT value to the domain's challenge record, beside any others. */
export type AddRecord = (domain: string, value: string) => Promise<AddedRecord>

export interface AddedRecord {
  /** The name at which the value appears. */
  name: string
  remove(): Promise<void>
}

export const requestTimeoutMs = 20_000

export const challengeName = (domain: string): string => `_acme-challenge.${domain}`

/** The zones that may contain a name, the longest first. */
export function enclosingZones(name: string): string[] {
  const labels = name.split('.')
  return labels.map((_, at) => labels.slice(at).join('.'))
}

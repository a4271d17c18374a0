/** The cluster's CA for sites, and the domains that it can sign for. */
export interface Trust {
  /** PEM. */
  certificate: string
  domains: string[]
}

export interface CertificateListing {
  issuers: { name: string; server: string; domains: string[]; namespaces?: string[]; dns?: string }[]
  certificates: { secret: string; names: string[]; signer: string; issuer?: string; ends: string }[]
}

export const knownServers = new Map([
  ['letsencrypt', 'https://acme-v02.api.letsencrypt.org/directory'],
  ['letsencrypt-staging', 'https://acme-staging-v02.api.letsencrypt.org/directory'],
])

/** The name of the issuer that signed a certificate, or else its signer. */
export function issuerName(issuers: CertificateListing['issuers'], signer: string, issuer?: string): string {
  const names = issuers.filter(({ server }) => server === signer).map(({ name }) => name)
  return names.find((name) => name === issuer) ?? names[0] ?? signer
}

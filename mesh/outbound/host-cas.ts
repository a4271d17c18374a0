import { getCACertificates } from 'node:tls'

let cas: string | undefined

/** The public CAs that Bun includes and the CAs of the operating system, as PEM. Bun reads them once per process. */
export function hostCas(): string {
  cas ??= [...new Set([...getCACertificates('default'), ...getCACertificates('system')].map((pem) => pem.trim()))].join(
    '\n',
  )
  return cas
}

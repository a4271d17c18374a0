import { requireClients } from '../../payload/client-programs.ts'
import { builtInImage, embeddedLayer } from './built-in-image.ts'
import type { ServedImage } from './registry.ts'

/** The image of a HelmChart's Job. Each node serves it from its own executable, so it is never downloaded. */
export const helmImageName = 'skein.local/helm:1'

export async function helmImage(): Promise<ServedImage> {
  const layer = embeddedLayer(requireClients())
  const { rootCertificates } = await import('node:tls')
  const config = {
    Entrypoint: ['/kubectl', 'skein-helm-job'],
    User: '1000:1000',
    Env: ['HOME=/tmp', 'SSL_CERT_FILE=/ca-certificates.crt', 'TERMINATION_LOG=/dev/termination-log'],
  }
  const certificates = { path: 'ca-certificates.crt', mode: 0o644, content: Buffer.from(rootCertificates.join('\n')) }
  return builtInImage(helmImageName, config, [certificates], [layer])
}

/** How a profile is told apart from the other entries of a merged kubeconfig. */
import { createHash, X509Certificate } from 'node:crypto'
import type { ProfileExtension } from './messages.ts'

/** Most clusters have the default name, so a digest of the CA's key is appended. */
export function uniqueClusterName(name: string, caPem: string): string {
  const key = new X509Certificate(caPem).publicKey.export({ type: 'spki', format: 'der' })
  return `${name}-${createHash('sha256').update(key).digest('hex').slice(0, 6)}`
}

/**
 * The extension that belongs to a user's certificate, not yet validated. The one at the top level of the file comes
 * first, because an earlier release renewed only that one.
 */
export function profileExtensionOf(
  certificatePem: string,
  found: { ofFile: unknown; ofUser: unknown; isOnlyUser: boolean },
): ProfileExtension | undefined {
  const [ofFile, ofUser] = [found.ofFile, found.ofUser] as (ProfileExtension | undefined)[]
  const fits = (extension: ProfileExtension | undefined, withoutFingerprint: boolean): boolean =>
    extension?.fingerprint ? extension.fingerprint === fingerprintOf(certificatePem) : !!extension && withoutFingerprint
  return fits(ofFile, found.isOnlyUser) ? ofFile : fits(ofUser, true) ? ofUser : undefined
}

function fingerprintOf(certificatePem: string): string | undefined {
  try {
    return new X509Certificate(certificatePem).fingerprint256
  } catch {
    // A damaged certificate matches no extension.
    return undefined
  }
}

/** Certificates as sources of a projected volume. Upstream: validateProjectionSources of pkg/apis/core/validation. */
import type { VolumeProjection } from '../../generated/types/core-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsSubdomain } from '../rule/format.ts'
import { validateSelector } from '../rule/metadata.ts'
import { validateLifetime, validateUserAnnotations } from './pod-request.ts'
import { validateSignerName } from './signing-request.ts'

const keyTypes = ['RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519']

/** @param file checks the path of a file that the source makes */
export function validateCertificateSource(
  { clusterTrustBundle, podCertificate }: VolumeProjection,
  path: string,
  errors: FieldErrors,
  file: (place: string, field: string) => void,
): void {
  if (clusterTrustBundle) {
    const at = `${path}.clusterTrustBundle`
    const { name, signerName, labelSelector } = clusterTrustBundle
    if (name !== undefined && signerName !== undefined)
      errors.invalid(at, clusterTrustBundle, 'only one of name and signerName may be used')
    else if (name !== undefined) {
      errors.invalidAll(`${at}.name`, name, dnsSubdomain(name.slice(name.lastIndexOf(':') + 1)))
      if (labelSelector)
        errors.invalid(`${at}.labelSelector`, labelSelector, 'labelSelector must be unset if name is specified')
    } else if (signerName !== undefined) {
      validateSignerName(signerName, `${at}.signerName`, errors)
      if (labelSelector) validateSelector(labelSelector, `${at}.labelSelector`, errors)
    } else errors.required(at, 'either name or signerName must be specified')
    file(clusterTrustBundle.path, `${at}.path`)
  }
  if (podCertificate) {
    const at = `${path}.podCertificate`
    const { signerName = '', keyType, maxExpirationSeconds: seconds, userAnnotations } = podCertificate
    validateSignerName(signerName, `${at}.signerName`, errors)
    validateUserAnnotations(userAnnotations, `${at}.userAnnotations`, errors)
    errors.supported(`${at}.keyType`, keyType, keyTypes)
    if (seconds !== undefined) validateLifetime(seconds, signerName, `${at}.maxExpirationSeconds`, errors)
    const given = (['credentialBundlePath', 'keyPath', 'certificateChainPath'] as const).filter(
      (field) => podCertificate[field],
    )
    for (const field of given) file(podCertificate[field]!, `${at}.${field}`)
    if (given.length === 0)
      errors.required(at, 'specify at least one of credentialBundlePath, keyPath, and certificateChainPath')
  }
}

import { X509Certificate } from 'node:crypto'
import type { Client } from '../../../../api/client/client.ts'
import { selectorText } from '../../../../api/object/selector-text.ts'
import { clustertrustbundles } from '../../../../api/schema/generated/resources.ts'
import type { ClusterTrustBundleProjection } from '../../../../api/schema/generated/types/core-v1.ts'
import { pemBlocks } from '../../../../api/schema/validation/certificates/pem.ts'

/** The CA certificates (PEM) of the selected ClusterTrustBundles, without duplicates or text between them. */
export async function trustAnchors(
  client: Client,
  { name, signerName, labelSelector, optional }: ClusterTrustBundleProjection,
): Promise<string> {
  const fieldSelector = name === undefined ? `spec.signerName=${signerName}` : `metadata.name=${name}`
  const choice = { resourceVersion: '0', fieldSelector, labelSelector: selectorText(labelSelector) }
  // A missing selector matches none of the signer's bundles; an empty selector matches all.
  const bundles = (name ?? labelSelector) ? (await client.resource(clustertrustbundles).list(choice)).items : []
  if (bundles.length === 0 && !optional) {
    const none = 'combination of signerName and labelSelector matched zero ClusterTrustBundles'
    throw new Error(name === undefined ? none : `clustertrustbundle "${name}" not found`)
  }
  const blocks = bundles.flatMap(({ spec }) => pemBlocks(spec.trustBundle))
  return [...new Set(blocks.map(({ bytes }) => new X509Certificate(bytes).toString()))].sort().join('')
}

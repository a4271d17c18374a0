import { X509Certificate } from 'node:crypto'
import { isEqualJson } from '../../../../api/object/json-value.ts'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import type { ClusterAuthority } from '../../controller-runtime/cluster-authority.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watchMetadata } from '../../controller-runtime/controller.ts'
import { keyFor, keyOf } from '../../object/meta.ts'

const [namespace, name] = ['kube-system', 'extension-apiserver-authentication']
const key = keyFor(namespace, name)

/**
 * Publishes the CAs that aggregated API servers must trust: for client certificates, and for the API server as front
 * proxy.
 * Source: pkg/controlplane/controller/clusterauthenticationtrust.
 */
export function extensionAuthenticationController(
  { informers }: ControlContext,
  clusterCaPem: string,
  { frontProxy }: Pick<ClusterAuthority, 'frontProxy'>,
): ControllerDefinition {
  const maps = informers.of(configmaps)
  return {
    name: 'cluster-authentication-trust',
    watches: [watchMetadata(configmaps, (map) => (keyOf(map) === key ? [key] : []))],
    initial: [key],
    async reconcile(_, writer) {
      const current = maps.get(key)
      const { caPem, name: proxyName } = await frontProxy()
      const before = current?.data?.['requestheader-client-ca-file']
      const data = {
        ...current?.data,
        'client-ca-file': clusterCaPem,
        'requestheader-allowed-names': JSON.stringify([proxyName]),
        'requestheader-client-ca-file': before && isAsGood(before, caPem) ? before : caPem,
        'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]',
        'requestheader-group-headers': '["X-Remote-Group"]',
        'requestheader-uid-headers': '["X-Remote-Uid"]',
        'requestheader-username-headers': '["X-Remote-User"]',
      }
      if (!current) await writer.create(configmaps, { metadata: { name, namespace }, data })
      else if (!isEqualJson(current.data, data)) await writer.update(configmaps, { ...current, data })
      return undefined
    },
  }
}

/** Each leader makes a certificate of its own for the same key: those that are there already go on being believed. */
function isAsGood(before: string, next: string): boolean {
  try {
    const parse = (bundle: string) => bundle.split(/(?=-----BEGIN)/).map((pem) => new X509Certificate(pem))
    const [old, made] = [parse(before), parse(next)]
    const isPresent = ({ publicKey, validTo }: X509Certificate) =>
      old.some((other) => other.publicKey.equals(publicKey) && other.validTo === validTo)
    return old.length === made.length && made.every(isPresent)
  } catch {
    return false
  }
}

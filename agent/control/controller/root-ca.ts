import { isReason } from '../../../api/object/api-error.ts'
import { isEqualJson } from '../../../api/object/json-value.ts'
import { configmaps, namespaces as namespacesRef } from '../../../api/schema/generated/resources.ts'
import type { ConfigMap, Namespace } from '../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { type ControllerDefinition, watch, watchMetadata } from '../controller-runtime/controller.ts'
import { isNamespaceTerminating } from '../controller-runtime/writer.ts'
import { isDeleting, keyFor, nameOf, namespaceOf } from '../object/meta.ts'

const mapName = 'kube-root-ca.crt'
const annotations = {
  'kubernetes.io/description':
    'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.',
}

/**
 * Publishes the cluster's root CA, and no other, in every namespace so that pods can verify the API server.
 * Source: pkg/controller/certificates/rootcacertpublisher/publisher.go.
 */
export function rootCaController({ informers }: ControlContext, clusterCaPem: string): ControllerDefinition {
  const namespaces = informers.of(namespacesRef)
  const maps = informers.of(configmaps)
  const data = { 'ca.crt': clusterCaPem }
  return {
    name: 'root-ca-cert-publisher',
    watches: [
      watch(namespacesRef, (namespace: Namespace) => [nameOf(namespace)]),
      watchMetadata(configmaps, (map) => (nameOf(map) === mapName ? [namespaceOf(map)] : [])),
    ],
    async reconcile(key, writer) {
      const namespace = namespaces.get(key)
      if (!namespace || isDeleting(namespace)) return undefined
      const current = maps.get(keyFor(key, mapName))
      const hasDescription = isEqualJson(
        { ...current?.metadata?.annotations, ...annotations },
        current?.metadata?.annotations,
      )
      if (current && isEqualJson(current.data, data) && hasDescription) return undefined
      const metadata = { ...current?.metadata, name: mapName, namespace: key }
      const map: ConfigMap = {
        ...current,
        metadata: { ...metadata, annotations: { ...current?.metadata?.annotations, ...annotations } },
        data,
      }
      try {
        if (current) await writer.update(configmaps, map)
        else await writer.create(configmaps, map)
      } catch (error) {
        if (!isReason(error, 'AlreadyExists') && !isNamespaceTerminating(error)) throw error
      }
      return undefined
    },
  }
}

import type { Container, PodSpec, Volume } from '../../../api/schema/generated/types/core-v1.ts'

/**
 * The API resources (plural names) that a pod refers to and could not start without; undefined if there are none.
 * Upstream: HasAPIObjectReference.
 */
export function referencedResources(spec: PodSpec): string | undefined {
  const { volumes = [] } = spec
  const containers = [...(spec.initContainers ?? []), ...spec.containers]
  const sources = volumes.flatMap(({ projected }) => projected?.sources ?? [])
  const needs: [string, boolean][] = [
    ['serviceaccounts', Boolean(spec.serviceAccountName)],
    ['secrets', (spec.imagePullSecrets?.length ?? 0) > 0 || containers.some(takesSecret)],
    ['secrets', volumes.some(holdsSecret) || sources.some(({ secret }) => secret)],
    ['configmaps', containers.some(takesConfigMap) || [...volumes, ...sources].some(({ configMap }) => configMap)],
    ['resourceclaims', (spec.resourceClaims?.length ?? 0) > 0],
    ['csidrivers', volumes.some(({ csi }) => csi)],
    ['endpoints', volumes.some(({ glusterfs }) => glusterfs)],
    ['persistentvolumeclaims', volumes.some((volume) => volume.persistentVolumeClaim ?? volume.ephemeral)],
    ['serviceaccounts', sources.some(({ serviceAccountToken }) => serviceAccountToken)],
    ['clustertrustbundles', sources.some(({ clusterTrustBundle }) => clusterTrustBundle)],
    ['podcertificates', sources.some(({ podCertificate }) => podCertificate)],
  ]
  return needs.find(([, isNeeded]) => isNeeded)?.[0]
}

const takesSecret = ({ env = [], envFrom = [] }: Container): boolean =>
  env.some(({ valueFrom }) => valueFrom?.secretKeyRef) || envFrom.some(({ secretRef }) => secretRef)

const takesConfigMap = ({ env = [], envFrom = [] }: Container): boolean =>
  env.some(({ valueFrom }) => valueFrom?.configMapKeyRef) || envFrom.some(({ configMapRef }) => configMapRef)

const holdsSecret = ({ secret, azureFile, csi, ...others }: Volume): boolean =>
  Boolean(secret ?? azureFile ?? csi?.nodePublishSecretRef) ||
  // Drivers of network volumes.
  Object.values(others).some((source) => typeof source === 'object' && source !== null && 'secretRef' in source)

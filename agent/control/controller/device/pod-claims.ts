import { pods as podsRef, resourceclaims, resourceclaimtemplates } from '../../../../api/schema/generated/resources.ts'
import type { Pod, PodResourceClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ResourceClaim } from '../../../../api/schema/generated/types/resource-v1.ts'
import {
  isReservedFor,
  podClaimAnnotation,
  podClaimName,
  podClaimNames,
  reservedFor,
} from '../../../../api/schema/resource-claims.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { isNamespaceTerminating, messageOf, type Writer } from '../../controller-runtime/writer.ts'
import {
  controllerReference,
  isControlledBy,
  isDeleting,
  keyFor,
  keyOf,
  nameOf,
  namespaceOf,
} from '../../object/meta.ts'
import { isFinished } from '../../object/pod.ts'

/** The keys of the ResourceClaims that a pod refers to. */
export const claimKeysOf = (pod: Pod): string[] => podClaimNames(pod).map((name) => keyFor(namespaceOf(pod), name))

/** Both names stay recognisable in the 57 letters that are kept of a generated name. */
function prefixOf(podName: string, claimName: string): string {
  const part = Math.min(1, 55 / (podName.length + claimName.length))
  const cut = (name: string) => name.slice(0, Math.max(1, Math.floor(name.length * part))).replace(/\.$/, '')
  return `${cut(podName)}-${cut(claimName)}-`
}

/** Creates pods' ResourceClaims from templates, and reserves claims for pods that bypassed the scheduler. */
export function podDeviceClaimsController({ informers }: ControlContext): ControllerDefinition {
  const pods = informers.indexed(podsRef, 'device claim', claimKeysOf)
  const claims = informers.of(resourceclaims)
  const templates = informers.of(resourceclaimtemplates)
  const hasClaims = (pod: Pod) => pod.spec?.resourceClaims !== undefined
  const isMissing = (pod: Pod, entry: PodResourceClaim) => {
    const name = podClaimName(pod, entry)
    if (!entry.resourceClaimTemplateName || name === null) return false
    const claim = name && claims.get(keyFor(namespaceOf(pod), name))
    return !claim || !isControlledBy(claim, pod)
  }

  async function claimFor(pod: Pod, entry: PodResourceClaim, writer: Writer): Promise<ResourceClaim> {
    const namespace = namespaceOf(pod)
    // By an attempt that did not get to the pod's status.
    const made = claims
      .list(namespace)
      .find((claim) => isControlledBy(claim, pod) && claim.metadata?.annotations?.[podClaimAnnotation] === entry.name)
    if (made) return made
    const template = templates.get(keyFor(namespace, entry.resourceClaimTemplateName!))?.spec
    if (!template) throw new Error(`resource claim template "${entry.resourceClaimTemplateName}" not found`)
    const metadata = {
      namespace,
      generateName: prefixOf(nameOf(pod), entry.name),
      labels: template.metadata?.labels,
      annotations: { ...template.metadata?.annotations, [podClaimAnnotation]: entry.name },
      ownerReferences: [controllerReference(podsRef, pod)],
    }
    return writer.create(resourceclaims, { metadata, spec: template.spec })
  }

  async function makeMissing(pod: Pod, writer: Writer): Promise<void> {
    const missing = (pod.spec!.resourceClaims ?? []).filter((entry) => isMissing(pod, entry))
    if (missing.length === 0) return
    const statuses = new Map(pod.status?.resourceClaimStatuses?.map((status) => [status.name, status]))
    for (const entry of missing) {
      try {
        statuses.set(entry.name, { name: entry.name, resourceClaimName: nameOf(await claimFor(pod, entry, writer)) })
      } catch (error) {
        if (isNamespaceTerminating(error)) return
        writer.event(
          pod,
          'Warning',
          'FailedResourceClaimCreation',
          `PodResourceClaim ${entry.name}: ${messageOf(error)}`,
        )
        // A template that comes wakes its pods.
        if (!templates.get(keyFor(namespaceOf(pod), entry.resourceClaimTemplateName!))) return
        throw error
      }
    }
    await writer.updateStatus(podsRef, {
      ...pod,
      status: { ...pod.status, resourceClaimStatuses: [...statuses.values()] },
    })
  }

  return {
    name: 'resource-claim-controller',
    watches: [
      watch(podsRef, (pod: Pod) => (hasClaims(pod) ? [keyOf(pod)] : [])),
      watch(resourceclaims, (claim) => pods.byIndex('device claim', keyOf(claim)).map(keyOf)),
      watch(resourceclaimtemplates, (template) => pods.list(namespaceOf(template)).filter(hasClaims).map(keyOf)),
    ],
    async reconcile(key, writer) {
      const pod = pods.get(key)
      if (!pod || isDeleting(pod) || isFinished(pod)) return undefined
      await makeMissing(pod, writer)
      for (const claim of pod.spec!.nodeName ? claimKeysOf(pod).map((one) => claims.get(one)) : []) {
        if (!claim?.status?.allocation || isReservedFor(claim, pod)) continue
        await writer.updateStatus(resourceclaims, reservedFor(claim, pod))
      }
      return undefined
    },
  }
}

/** Why an application is down. The texts hold only names, because tenants write the messages in a pod's status. Pure. */

import type { ClusterView } from '../../../../../api/resource/definition.ts'
import type { Pod, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { requiredObjects } from '../../../../control/object/required-objects.ts'

export interface Diagnosis {
  because: string
  remedy: string
  /** The failure of a server cannot be the cause. */
  isOwnFault?: boolean
}

const image: Diagnosis = {
  because: 'its image cannot be pulled',
  remedy: "check the image's name, its registry and the pull Secret",
  isOwnFault: true,
}
const notCreated: Diagnosis = {
  because: 'its container cannot be started',
  remedy: "check the container's command, mounts and image",
}
const crash: Diagnosis = { because: 'its container keeps exiting', remedy: 'read kubectl logs --previous' }

const byReason = new Map<string | undefined, Diagnosis>([
  ['ErrImagePull', image],
  ['ImagePullBackOff', image],
  ['ErrImageNeverPull', image],
  ['InvalidImageName', image],
  [
    'CreateContainerConfigError',
    {
      because: "its container's configuration is incomplete or invalid",
      remedy: 'check its Secrets, ConfigMaps and security context',
      isOwnFault: true,
    },
  ],
  ['CreateContainerError', notCreated],
  ['RunContainerError', notCreated],
  ['StartError', notCreated],
  ['OOMKilled', { because: 'its container runs out of memory', remedy: 'raise its memory limit', isOwnFault: true }],
  ['CrashLoopBackOff', crash],
  ['Error', crash],
  [
    'Unschedulable',
    {
      because: 'its pod cannot be scheduled',
      remedy: 'check its resource requests, node selector and PVCs, and whether nodes are cordoned',
    },
  ],
])

function missingObject({ metadata, spec, status }: Pod, view: ClusterView): Diagnosis | undefined {
  if (status?.phase !== 'Pending') return undefined
  const missing = requiredObjects(spec!).find(([ref, name]) => !view.get(ref, metadata!.namespace!, name))
  if (!missing) return undefined
  // The API does not validate the name in a volume, so only `skein why` shows it.
  const { kind } = missing[0]
  return {
    because: `a ${kind} that it needs does not exist`,
    remedy: `create the ${kind}, or correct its name`,
    isOwnFault: true,
  }
}

function failingProbe({ spec, status }: Pod): Diagnosis | undefined {
  const unready = status?.containerStatuses?.find(({ ready, state }) => !ready && state?.running)
  const probe = unready?.started === false ? 'startup' : 'readiness'
  if (!spec?.containers.find(({ name }) => name === unready?.name)?.[`${probe}Probe`]) return undefined
  return { because: `its ${probe} probe has not passed`, remedy: "check the probe's settings and the container's log" }
}

export function diagnose(pods: readonly Pod[], view: ClusterView): Diagnosis | undefined {
  const current = pods.filter(({ metadata, status }) => !metadata?.deletionTimestamp && status?.phase !== 'Failed')
  const reasons = current.flatMap(({ status }) => [
    ...[...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(
      ({ state, lastState }) => {
        const reason = (state?.waiting ?? state?.terminated)?.reason
        return reason === 'CrashLoopBackOff' ? [lastState?.terminated?.reason, reason] : [reason]
      },
    ),
    status?.conditions?.find(({ type }) => type === 'PodScheduled')?.reason,
  ])
  return (
    current.map((pod) => missingObject(pod, view)).find(Boolean) ??
    byReason.get(reasons.find((reason) => byReason.has(reason))) ??
    current.map(failingProbe).find(Boolean)
  )
}

export function backendsOf({ spec }: Ingress): string[] {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  return [spec?.defaultBackend, ...paths.map(({ backend }) => backend)].flatMap((one) => one?.service?.name ?? [])
}

/**
 * Operators and monitoring charts create Services that select nothing for good reasons. Those have an owner, are headless or
 * are in kube-system, and count only behind an Ingress.
 */
export function expectsPods({ metadata, spec }: Service, isBehindIngress: boolean): boolean {
  if (spec?.type === 'ExternalName' || Object.keys(spec?.selector ?? {}).length === 0) return false
  const isAuxiliary =
    metadata?.ownerReferences?.length || spec?.clusterIP === 'None' || metadata?.namespace === 'kube-system'
  return isBehindIngress || !isAuxiliary
}

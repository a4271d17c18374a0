/** The Services that a failing pod's configuration names, and that it certainly cannot use. */
import { matchesLabelSelector } from '../../../../../../api/resource/selection/selector.ts'
import {
  configmaps,
  deployments,
  pods,
  services,
  statefulsets,
} from '../../../../../../api/schema/generated/resources.ts'
import type { Pod, Service } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../../control/object/meta.ts'
import { isActive } from '../../../../../control/object/pod.ts'
import { requiredObjects } from '../../../../../control/object/required-objects.ts'
import { containersOf } from './container.ts'
import { type Diagnosis, firstOf, type Objects, readable } from './objects.ts'
import { blockedDestination } from './policy.ts'
import { selects } from './service.ts'

/** Of each value. Host names are in settings, and a large ConfigMap holds something else. */
const maxReadLength = 16_384

export function unusableDependency(objects: Objects, pod: Pod): Diagnosis | undefined {
  const others = (objects.list(services) ?? []).filter(
    (one) => Object.keys(one.spec?.selector ?? {}).length > 0 && !selects(one, pod),
  )
  if (others.length === 0) return undefined
  const words = configuredWords(objects, pod)
  return firstOf(
    others.filter((one) => words.has(nameOf(one))),
    (service) => {
      const backends = objects.list(pods)?.filter((one) => isActive(one) && selects(service, one))
      if (!backends) return undefined
      return backends.length > 0
        ? blockedDestination(objects, pod, nameOf(service), backends)
        : scaledToZero(objects, service)
    },
  )
}

/** Secrets are left out, because the diagnosis would tell something about their contents. */
function configuredWords(objects: Objects, pod: Pod): Set<string> {
  const own = containersOf(pod).flatMap(({ command = [], args = [], env = [] }) => [
    ...command,
    ...args,
    ...env.map(({ value = '' }) => value),
  ])
  const mounted = requiredObjects(pod.spec!).flatMap(([ref, name]) =>
    ref === configmaps ? Object.values(readable(objects, configmaps, name)?.data ?? {}) : [],
  )
  return new Set([...own, ...mounted].flatMap((text = '') => text.slice(0, maxReadLength).split(/[^\w-]+/)))
}

function scaledToZero(objects: Objects, service: Service): Diagnosis | undefined {
  const selector = { matchLabels: service.spec?.selector }
  const behind = [
    ...(objects.list(deployments) ?? []).map((one) => ({ ...one, kind: 'Deployment' })),
    ...(objects.list(statefulsets) ?? []).map((one) => ({ ...one, kind: 'StatefulSet' })),
  ].filter(({ spec }) => matchesLabelSelector(selector, spec?.template?.metadata?.labels))
  if (behind.length === 0 || behind.some(({ spec }) => spec?.replicas !== 0)) return undefined
  const { kind, metadata } = behind[0]!
  return {
    because: `the ${kind} ${metadata!.name} behind the Service ${nameOf(service)}, which its configuration names, is scaled to 0`,
    remedy: `start that with kubectl scale ${kind.toLowerCase()}/${metadata!.name} -n ${metadata!.namespace} --replicas=1`,
  }
}

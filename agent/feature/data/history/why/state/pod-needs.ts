/** The objects and servers without which a pod cannot start. */
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { matchesLabelSelector } from '../../../../../../api/resource/selection/selector.ts'
import { configmaps, nodes, persistentvolumeclaims, secrets } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod, PodSpec } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { claimNamesOf, explainClaim } from './claim.ts'
import type { Facts, Finding } from './facts.ts'
import { ifMissing, limited, missing, unhealthy } from './finding.ts'
import { serverObstacles } from './server.ts'

export function unmetNeeds(facts: Facts, pod: Pod): Finding[] {
  const claims = claimNamesOf(pod).flatMap((name) => {
    const claim = facts.get(persistentvolumeclaims, name)
    if (claim === 'hidden') return []
    return claim ? explainClaim(facts, claim) : missing(persistentvolumeclaims, name)
  })
  const absent = requiredObjects(pod.spec!).flatMap(([ref, name]) => ifMissing(facts, ref, name))
  return [...limited(absent, 'missing objects'), ...limited(unhealthy(claims), 'PVCs')]
}

function requiredObjects({ volumes = [], initContainers = [], containers }: PodSpec): [ResourceRef, string][] {
  const required = new Map<string, [ResourceRef, string]>()
  const add = (ref: ResourceRef, { name, optional }: { name?: string; optional?: boolean } = {}): void => {
    if (name && !optional && !name.includes('/')) required.set(`${ref.kind} ${name}`, [ref, name])
  }
  for (const { configMap, secret, projected } of volumes) {
    for (const source of [
      { configMap, secret: { ...secret, name: secret?.secretName } },
      ...(projected?.sources ?? []),
    ]) {
      add(configmaps, source.configMap)
      add(secrets, source.secret)
    }
  }
  for (const { env = [], envFrom = [] } of [...initContainers, ...containers]) {
    const keys = env.map(({ valueFrom }) => ({
      configMapRef: valueFrom?.configMapKeyRef,
      secretRef: valueFrom?.secretKeyRef,
    }))
    for (const { configMapRef, secretRef } of [...envFrom, ...keys]) {
      add(configmaps, configMapRef)
      add(secrets, secretRef)
    }
  }
  return [...required.values()]
}

/** Servers are blamed only if none of those that the pod's volumes or node selector allow can take pods. */
export function placementObstacles(facts: Facts, pod: Pod): Finding[] {
  const holders = claimNamesOf(pod).flatMap((name) => {
    const claim = facts.get(persistentvolumeclaims, name)
    return (typeof claim === 'object' && facts.volumeOf(claim)?.primary) || []
  })
  const selected = (facts.list(nodes) ?? [])
    .filter(({ metadata }) => matchesLabelSelector({ matchLabels: pod.spec!.nodeSelector }, metadata!.labels))
    .map(({ metadata }) => metadata!.name!)
  const obstacles = [...new Set(holders.length > 0 ? holders : selected)].map((name) => serverObstacles(facts, name))
  return obstacles.every(({ length }) => length > 0) ? limited(obstacles.flat(), 'problems of servers') : []
}

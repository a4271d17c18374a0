import { expect, test } from 'bun:test'
import { siteLabel, verdictAnnotation } from '../../../../api/object/site.ts'
import { timestamp } from '../../../../api/object/time.ts'
import type { PodSpec, Taint } from '../../../../api/schema/generated/types/core-v1.ts'
import { verdictTimeAnnotation } from '../../object/failed-over.ts'
import { planEviction } from './eviction-plan.ts'
import { failoverSettings } from './failover-settings.ts'

interface Case {
  verdict?: string
  ready?: string
  owner?: string
  createdMs?: number
  spec?: Partial<PodSpec>
  taints?: Taint[]
}

const unreachable = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }
const nowMs = 3600_000

// An autonomous pod on a node that has been tainted for an hour, and has just got its verdict.
test.each<[string, Case, number | undefined]>([
  ['a Deployment', {}, 0],
  ['a PVC', { spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }] } }, 300],
  ['an ephemeral PVC', { spec: { volumes: [{ name: 'v', ephemeral: {} }] } }, 300],
  ['another owner', { owner: 'Rollout' }, 300],
  ['younger than the verdict', { createdMs: nowMs + 1000 }, 301],
  ['an unlimited toleration', { spec: { tolerations: [{ ...unreachable, operator: 'Exists' }] } }, undefined],
  ['dead, but just returned', { ready: 'True' }, 300],
  ['cut off, but just returned', { verdict: 'cut-off', ready: 'True' }, undefined],
  ['cut off, without tolerations', { verdict: 'cut-off', spec: { tolerations: [] } }, undefined],
  ["cut off, with an administrator's taint", { verdict: 'cut-off', taints: [{ key: 'out', effect: 'NoExecute' }] }, 0],
  ['lost, but confined to the site', { verdict: 'lost', spec: { nodeSelector: { [siteLabel]: 'shop' } } }, undefined],
  ['dead, and confined to the site', { spec: { nodeSelector: { [siteLabel]: 'shop' } } }, 0],
  ['lost, with another owner', { verdict: 'lost', owner: 'Rollout' }, 0],
])('seconds until eviction: %s', (_, given, seconds) => {
  const { verdict = 'dead', ready = 'Unknown', owner = 'Deployment', createdMs = 0, spec, taints = [] } = given
  const tolerations = [{ ...unreachable, operator: 'Exists', tolerationSeconds: 300 }]
  const pod = {
    metadata: { name: 'p', creationTimestamp: timestamp(createdMs) },
    spec: { containers: [], tolerations, ...spec },
  }
  const node = {
    metadata: { annotations: { [verdictAnnotation]: verdict, [verdictTimeAnnotation]: timestamp(nowMs) } },
    spec: { taints: [{ ...unreachable, timeAdded: timestamp(0) }, ...taints] },
    status: { conditions: [{ type: 'Ready', status: ready }] },
  }
  const replicaSet = {
    metadata: { ownerReferences: [{ apiVersion: 'apps/v1', kind: owner, name: 'o', uid: 'u', controller: true }] },
  }
  const plan = planEviction(
    { pod, node, replicaSet, isLone: false, isAutonomous: true, settings: failoverSettings(undefined) },
    nowMs,
  )
  expect<unknown>(plan && (plan.dueMs - nowMs) / 1000).toBe(seconds)
})

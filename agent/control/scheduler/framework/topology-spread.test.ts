import { expect, test } from 'bun:test'
import type { LabelSelector } from '../../object/types.ts'
import { NodeInfo, podInfo } from '../model/node-info.ts'
import { countMatching, spreadsOf } from './topology-spread.ts'

const podOf = (labelSelector: LabelSelector | undefined, matchLabelKeys?: string[]) => {
  const constraint = { topologyKey: 'zone', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }
  return {
    metadata: { name: 'p', uid: 'p', namespace: 'default', labels: { app: 'x' } },
    spec: { containers: [], topologySpreadConstraints: [{ ...constraint, labelSelector, matchLabelKeys }] },
  }
}

// Source: pkg/scheduler/framework/plugins/podtopologyspread/common_test.go, Test_countPodsMatchSelector.
test.each<[string, LabelSelector | undefined, string[] | undefined, number, number]>([
  ['none', undefined, undefined, 0, 0],
  ['an empty one counts nobody, though the pod matches it', {}, undefined, 0, 1],
  ['an empty one with keys of the pod', {}, ['app'], 1, 1],
  ['one that matches', { matchLabels: { app: 'x' } }, undefined, 1, 1],
])('selector of a constraint: %s', (_, selector, keys, count, self) => {
  const node = new NodeInfo({ metadata: { name: 'n' } })
  node.addPod(podInfo(podOf(undefined)))
  const [spread] = spreadsOf(podOf(selector, keys), 'DoNotSchedule')
  expect([countMatching(node, spread!, 'default'), spread!.self]).toEqual([count, self])
})

import { expect, test } from 'bun:test'
import { bindingLabels, protectLabel, siteLabel, zoneLabel } from '../../../../../api/object/site.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { volumeFor } from '../../../../worker/volume/local-path/provisioner.ts'
import { serverRisks, zoneRisks } from './concentration.ts'
import type { ClusterFacts } from './facts.ts'
import { voterZones } from './voter-zones.ts'

/** The nodes a, b and so on, in these zones. */
const nodesIn = (zones: string, sites = 'rrrrr'): Node[] =>
  [...zones].map((zone, at) => {
    const name = 'abcde'[at]!
    const labels = {
      [siteLabel]: sites[at]!,
      'kubernetes.io/hostname': name,
      ...(zone !== '-' && { [zoneLabel]: zone }),
    }
    return { metadata: { name, labels }, status: { conditions: [{ type: 'Ready', status: 'True' }] } }
  })

/** A StatefulSet with one pod on each of the hosts. Those in capitals have a local-path volume. */
function factsOf(
  hosts: string,
  labels = {},
  more: Partial<ClusterFacts> = {},
  storageClassName = 'local-path',
): ClusterFacts {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }]
  const pods = [...hosts].map((host, at): Pod => {
    const volumes = host < 'a' ? [{ name: 'v', persistentVolumeClaim: { claimName: `data-${at}` } }] : []
    const spec = { nodeName: host.toLowerCase(), containers: [], volumes }
    return { metadata: { namespace: 'app', name: `db-${at}`, ownerReferences }, spec }
  })
  const storage = pods.map(({ spec }, at) => {
    const claim = { metadata: { namespace: 'app', name: `data-${at}`, uid: `${at}` }, spec: { storageClassName } }
    return [`app/data-${at}`, { claim, bound: volumeFor(claim, spec!.nodeName!, '/data', 'Delete') }] as const
  })
  const namespaces = new Map([['app', { metadata: { labels } }]])
  const rest = { replicaSets: new Map(), voters: [...'abc'], siteLogs: new Map(), ...more }
  return { nodes: nodesIn('---'), namespaces, pods, storage: new Map(storage), ...rest } as ClusterFacts
}

test.each<[string, ClusterFacts, string]>([
  ['a database', factsOf('A'), 'data-on-one-server: run skein volumes convert --all'],
  ['one on a second disk', factsOf('A', {}, {}, 'large'), 'data-on-one-server: run skein volumes convert app/data-0'],
  [
    'a Compose project',
    factsOf('A', { 'skein.local/compose-project': 'app' }),
    'data-on-one-server: a Compose project stays on its server',
  ],
  ['one without a neighbour', factsOf('A', {}, { nodes: nodesIn('---', 'rss') }), ''],
  ['one that replicates itself', factsOf('AB'), ''],
  ['one that declines', factsOf('A', { [protectLabel]: 'false' }), ''],
  ['a protected one', factsOf('A', bindingLabels('r')), ''],
  ['replicas on one server', factsOf('aa'), 'replicas-on-one-server: Delete one of the pods'],
  ['spread replicas', factsOf('aab'), ''],
  ['a single pod', factsOf('a'), ''],
])('the risks of %s', (_, facts, expected) => {
  const lines = serverRisks(facts).map(({ code, remedy }) => `${code}: ${remedy.split(',')[0]}`)
  expect(lines.join()).toBe(expected)
})

test.each([
  ['xyz', 'abc', 'AB', ''],
  ['xxx', 'abc', 'AB', ''],
  ['xxy', 'abc', 'AC', 'x/quorum x/r'],
  ['xxyz', 'acd', 'AB', 'x/data'],
  ['xxyz', 'abc', 'ab', 'x/quorum x/r'],
  ['xxxyz', 'ade', 'a', 'x/r'],
])('the zones %s with the voters %s and pods on %s have the risks "%s"', (zones, voters, hosts, expected) => {
  const siteLogs = new Map([['r', { voters: [...voters] }]])
  const facts = factsOf(hosts, {}, { nodes: nodesIn(zones), voters: [...voters], siteLogs })
  expect(
    zoneRisks(facts)
      .map(({ subject }) => subject)
      .join(' '),
  ).toBe(expected)
})

test.each([
  ['xyz-', 'rstr', 'r', 'abc'],
  ['xyy-', 'rrrr', 'r', ''],
  ['-xyz', 'rstu', 'r', ''],
  ['-xyz', 'rstu', undefined, 'bcd'],
])('in the zones %s and sites %s, with the home %s, the voters spread over "%s"', (zones, sites, home, expected) => {
  const servers = nodesIn(zones, sites).map((node) => [node.metadata!.name!, node] as const)
  expect(Object.keys(voterZones(servers, home) ?? {}).join('')).toBe(expected)
})

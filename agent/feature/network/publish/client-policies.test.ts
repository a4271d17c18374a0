import { expect, test } from 'bun:test'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import type { NetworkPolicySpec } from '../../../../api/schema/generated/types/networking-v1.ts'
import { withPolicies } from './client-policies.ts'
import { endpointsFor } from './tunnel-client.ts'

const [office, stranger] = ['192.0.2.1', '192.0.2.200']
const from = [{ ipBlock: { cidr: '192.0.2.0/24', except: ['192.0.2.128/25'] } }]
const pod = {
  metadata: { namespace: 'shop', labels: { app: 'git', tier: 'back' } },
  spec: { containers: [{ name: 'main', ports: [{ name: 'ssh', containerPort: 22 }] }] },
  status: { podIP: '10.42.0.5' },
}

function admitted(spec: NetworkPolicySpec, address = '10.42.0.5', service: object = { selector: { app: 'git' } }) {
  const objects = { pods: [pod], networkpolicies: [{ metadata: { namespace: 'shop' }, spec }] }
  const view = { list: ({ resource }: { resource: 'pods' }) => objects[resource] } as unknown as ClusterView
  const endpoint = withPolicies(view, { metadata: { namespace: 'shop' }, spec: service }, { address, port: 22 })
  return [office, stranger].filter((client) => endpointsFor({ endpoints: [endpoint] }, client).length > 0)
}

test.each<[NetworkPolicySpec, string[]]>([
  [{}, []],
  [{ podSelector: { matchLabels: { tier: 'back' } } }, []],
  [{ podSelector: { matchLabels: { tier: 'front' } } }, [office, stranger]],
  [{ policyTypes: ['Egress'] }, [office, stranger]],
  [{ ingress: [{ ports: [{ port: 22 }] }] }, [office, stranger]],
  [{ ingress: [{ from: [{ podSelector: {} }] }] }, []],
  [{ ingress: [{ from }] }, [office]],
  [{ ingress: [{ from, ports: [{ port: 'ssh' }] }] }, [office]],
  [{ ingress: [{ from, ports: [{ port: 20, endPort: 30 }] }] }, [office]],
  [{ ingress: [{ from, ports: [{ port: 80 }, { port: 'web' }, { port: 22, protocol: 'UDP' }] }] }, []],
])('the policy %j admits %j', (spec, clients) => {
  expect(admitted(spec)).toEqual(clients)
})

test('policies also hold for a pod at a new address or behind a Service without a selector, but not for a device', () => {
  const spec = { podSelector: { matchLabels: { tier: 'back' } }, ingress: [{ from }] }
  expect(admitted(spec, '10.42.0.9')).toEqual([office])
  expect(admitted(spec, '10.42.0.5', {})).toEqual([office])
  expect(admitted(spec, '192.168.1.9', {})).toEqual([office, stranger])
})

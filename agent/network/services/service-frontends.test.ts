import { describe, expect, test } from 'bun:test'
import type { Pod, Service, ServiceSpec } from '../../../api/schema/generated/types/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import { type Avoidance, slicesForDns } from '../address/endpoint-selection.ts'
import type { Frontend, NodeFacts } from '../address/frontend.ts'
import { hostPortFrontends } from './host-ports.ts'
import { serviceFrontends } from './service-frontends.ts'

const facts: NodeFacts = {
  nodeName: 'one',
  nodeAddress: '10.44.0.1',
  zone: 'z',
  family: 'IPv4',
  podCidr: '10.42.0.0/24',
  clusterCidrs: ['10.42.0.0/16'],
  serviceCidr: '10.43.0.0/16',
  ownServiceAddresses: ['10.43.0.1', '10.43.0.10'],
}

const here = { addresses: ['10.42.0.2'], nodeName: 'one' }
const there = { addresses: ['10.42.1.2'], nodeName: 'two' }
const terminating = { ready: false, serving: true, terminating: true }

const sliceOf = (endpoints: Endpoint[], port = 8080): EndpointSlice => ({
  addressType: 'IPv4',
  ports: [{ name: 'http', port, protocol: 'TCP' }],
  endpoints,
})

function frontends(spec: ServiceSpec, endpoints: Endpoint[] = [here, there], status?: Service['status']): Frontend[] {
  const ports = [{ name: 'http', port: 80, nodePort: spec.type === 'NodePort' ? 30080 : undefined }]
  return serviceFrontends({ spec: { clusterIP: '10.43.0.7', ports, ...spec }, status }, [sliceOf(endpoints)], facts)
}

const addresses = (list: { address: string }[] | undefined) => (list ?? []).map(({ address }) => address)

describe('kinds of services', () => {
  test('ClusterIP', () => {
    expect(frontends({})).toMatchObject([
      {
        address: '10.43.0.7',
        protocol: 'tcp',
        port: 80,
        scope: 'cluster',
        endpoints: [{ address: '10.42.0.2', port: 8080, isLocal: true }, { isLocal: false }],
      },
    ])
  })

  test.each<[string, ServiceSpec]>([
    ['headless', { clusterIP: 'None' }],
    ['ExternalName', { type: 'ExternalName', clusterIP: '', externalName: 'x.example' }],
    ['without an address yet', { clusterIP: '' }],
    ['of the other family', { clusterIP: 'fd00::1' }],
    ["the API's own", { clusterIP: '10.43.0.1' }],
    ['with an address that is none', { clusterIP: '10.43.0.7 }; flush ruleset' }],
  ])('%s has none', (_, spec) => expect(frontends(spec)).toEqual([]))

  test('one that another program serves has none', () => {
    const service = (labels: Record<string, string>): Service => ({
      metadata: { labels },
      spec: { clusterIP: '10.43.0.7', ports: [{ port: 80 }] },
    })
    expect(serviceFrontends(service({}), [], facts)).toHaveLength(1)
    expect(serviceFrontends(service({ 'service.kubernetes.io/service-proxy-name': 'a' }), [], facts)).toEqual([])
  })

  test('a slice that is labelled headless leads nowhere', () => {
    const slice = { ...sliceOf([here]), metadata: { labels: { 'service.kubernetes.io/headless': '' } } }
    const service = { spec: { clusterIP: '10.43.0.7', ports: [{ name: 'http', port: 80 }] } }
    expect(serviceFrontends(service, [slice], facts).map(({ endpoints }) => endpoints)).toEqual([[]])
  })

  test('a port is matched by name and protocol', () => {
    const ports = [
      { name: 'http', port: 80 },
      { name: 'http', port: 80, protocol: 'UDP' },
      { name: 'other', port: 81 },
    ]
    const found = serviceFrontends({ spec: { clusterIP: '10.43.0.7', ports } }, [sliceOf([here])], facts)
    expect(found.map(({ endpoints }) => endpoints.length)).toEqual([1, 0, 0])
  })

  test('slices join, and an endpoint in two of them counts once', () => {
    const ports = [{ name: 'http', port: 80 }]
    const [found] = serviceFrontends(
      { spec: { clusterIP: '10.43.0.7', ports } },
      [sliceOf([here]), sliceOf([there, here])],
      facts,
    )
    expect(addresses(found!.endpoints)).toEqual(['10.42.0.2', '10.42.1.2'])
  })

  test('NodePort hides its clients, unless its policy is Local', () => {
    expect(frontends({ type: 'NodePort' })[1]).toMatchObject({ port: 30080, scope: 'external' })
    const local = frontends({ type: 'NodePort', externalTrafficPolicy: 'Local' })[1]!
    expect(local.scope).toBe('external-local')
    expect(addresses(local.endpoints)).toEqual(['10.42.0.2', '10.42.1.2'])
    expect(addresses(local.localEndpoints)).toEqual(['10.42.0.2'])
  })

  test('LoadBalancer addresses, but not those of a proxy; externalIPs', () => {
    const status = {
      loadBalancer: { ingress: [{ ip: '192.168.9.1' }, { ip: '192.168.9.3', ipMode: 'Proxy' }, { hostname: 'x' }] },
    }
    const spec = { type: 'LoadBalancer', externalIPs: ['192.168.9.2', 'nonsense'] }
    const found = frontends(spec, [here], status).map(({ address, port }) => `${address} ${port}`)
    expect(found).toEqual(['10.43.0.7 80', '192.168.9.1 80', '192.168.9.2 80'])
    expect(frontends({}, [here], status)).toHaveLength(1)
  })

  test('loadBalancerSourceRanges hold for the addresses of the load balancer, and for nothing else', () => {
    const status = { loadBalancer: { ingress: [{ ip: '192.168.9.1' }] } }
    const allowed = (...loadBalancerSourceRanges: string[]) => {
      const spec = { type: 'LoadBalancer', externalIPs: ['192.168.9.2'], loadBalancerSourceRanges }
      return frontends(spec, [here], status).map(({ allowedFrom }) => allowedFrom)
    }
    expect(allowed()).toEqual([undefined, undefined, undefined])
    expect(allowed('192.168.7.9/24 ')).toEqual([undefined, ['192.168.7.0/24'], undefined])
    expect(allowed('fd00::/8')).toEqual([undefined, [], undefined])
    // With the node its own requests, which come from the very address.
    expect(allowed('10.44.0.0/16')).toEqual([undefined, ['10.44.0.0/16', '192.168.9.1'], undefined])
  })

  test('session affinity and its time', () => {
    expect(frontends({ sessionAffinity: 'ClientIP' })[0]!.affinitySeconds).toBe(10_800)
    const sessionAffinityConfig = { clientIP: { timeoutSeconds: 60 } }
    expect(frontends({ sessionAffinity: 'ClientIP', sessionAffinityConfig })[0]!.affinitySeconds).toBe(60)
    expect(frontends({ sessionAffinityConfig })[0]!.affinitySeconds).toBeUndefined()
  })
})

describe('endpoints', () => {
  const chosen = (...endpoints: Endpoint[]) => addresses(frontends({}, endpoints)[0]!.endpoints)

  test('only ready ones; unknown is ready', () => {
    expect(chosen(here, { ...there, conditions: { ready: false } })).toEqual(['10.42.0.2'])
    expect(chosen({ ...here, conditions: {} })).toEqual(['10.42.0.2'])
  })

  test('terminating ones that still serve, when there is no other', () => {
    expect(chosen(here, { ...there, conditions: terminating })).toEqual(['10.42.0.2'])
    expect(chosen({ ...here, conditions: { ready: false } }, { ...there, conditions: terminating })).toEqual([
      '10.42.1.2',
    ])
    expect(chosen({ ...there, conditions: { ...terminating, serving: false } })).toEqual([])
  })

  test('those for this node, else for its zone, where hints say so', () => {
    const hinted = (endpoint: Endpoint, zone: string, node?: string): Endpoint => ({
      ...endpoint,
      hints: { forZones: [{ name: zone }], forNodes: node ? [{ name: node }] : undefined },
    })
    const third = { addresses: ['10.42.2.2'], nodeName: 'three' }
    expect(chosen(hinted(here, 'z', 'one'), hinted(there, 'z', 'two'))).toEqual(['10.42.0.2'])
    expect(chosen(hinted(there, 'z', 'two'), hinted(third, 'y', 'three'))).toEqual(['10.42.1.2'])
    expect(chosen(hinted(here, 'z'), hinted(there, 'z'), hinted(third, 'y'))).toEqual(['10.42.0.2', '10.42.1.2'])
    // One without a hint, or none that is for here: all of them.
    expect(chosen(hinted(here, 'z'), there)).toEqual(['10.42.0.2', '10.42.1.2'])
    expect(chosen(hinted(there, 'x'), hinted(third, 'y'))).toEqual(['10.42.1.2', '10.42.2.2'])
    // What cannot be used says nothing.
    expect(chosen(hinted(here, 'z'), { ...there, conditions: { ready: false } })).toEqual(['10.42.0.2'])
  })

  test('on this node the same choice is made apart', () => {
    const spec = { type: 'NodePort', externalTrafficPolicy: 'Local' }
    const [, local] = frontends(spec, [{ ...here, conditions: terminating }, there])
    expect(addresses(local!.endpoints)).toEqual(['10.42.1.2'])
    expect(addresses(local!.localEndpoints)).toEqual(['10.42.0.2'])
  })

  test('an internal policy Local drops where only others have endpoints, and refuses where none has', () => {
    const spec = { internalTrafficPolicy: 'Local' }
    expect(addresses(frontends(spec)[0]!.endpoints)).toEqual(['10.42.0.2'])
    expect(frontends(spec, [there])[0]).toMatchObject({ endpoints: [], dropWhenEmpty: true })
    expect(frontends(spec, [])[0]).toMatchObject({ endpoints: [], dropWhenEmpty: false })
  })
})

describe('hostPorts', () => {
  const pod = (over: Partial<Pod['spec']> = {}, status: Pod['status'] = { podIP: '10.42.0.9' }): Pod => ({
    spec: {
      nodeName: 'one',
      containers: [
        {
          name: 'c',
          ports: [
            { containerPort: 80, hostPort: 8080 },
            { containerPort: 53, hostPort: 53, protocol: 'UDP', hostIP: '192.168.9.1' },
            { containerPort: 99 },
          ],
        },
      ],
      ...over,
    },
    status,
  })

  test('of a pod of this node', () => {
    expect(hostPortFrontends(pod(), facts)).toMatchObject([
      {
        protocol: 'tcp',
        port: 8080,
        scope: 'cluster',
        endpoints: [{ address: '10.42.0.9', port: 80 }],
      },
      { address: '192.168.9.1', protocol: 'udp', port: 53 },
    ])
  })

  test.each<[string, Pod]>([
    ["in the host's network", pod({ hostNetwork: true })],
    ['of another node', pod({ nodeName: 'two' })],
    ['that is over', pod({}, { podIP: '10.42.0.9', phase: 'Succeeded' })],
    ['without an address', pod({}, {})],
  ])('a pod %s has none', (_, one) => expect(hostPortFrontends(one, facts)).toEqual([]))
})

describe('at an address of a pool', () => {
  const condition = { type: 'skein.local/Addressed', status: 'True', reason: '', message: '', lastTransitionTime: '' }
  const status = { loadBalancer: { ingress: [{ ip: '192.168.1.240' }] }, conditions: [condition] }
  const spec = { type: 'LoadBalancer', clusterIP: '10.43.0.7', ports: [{ name: 'http', port: 80 }] }
  const reached = (service: Service, endpoints = [here, there]) =>
    addresses(
      serviceFrontends({ spec, status, ...service }, [sliceOf(endpoints)], {
        ...facts,
        surroundings: {
          avoided: new Map([['two', { reason: 'silent', rank: 5, isLasting: false }]]),
          siteNodes: new Set(),
        },
      }).at(-1)!.endpoints,
    )

  test('pods of a silent node are passed over, unless they are the last or have clients of their own', () => {
    expect(reached({})).toEqual(here.addresses)
    expect(reached({}, [there])).toEqual(there.addresses)
    expect(reached({ spec: { ...spec, sessionAffinity: 'ClientIP' } })).toHaveLength(2)
  })

  test("services of kube-system alone may lead to the node's own ports", () => {
    const labels = { 'skein.local/served-by-nodes': 'true' }
    expect(reached({ metadata: { namespace: 'kube-system', labels } }, [])).toEqual(['10.44.0.1'])
    expect(reached({ metadata: { namespace: 'shop', labels } }, [])).toEqual([])
  })
})

describe('with unreachable nodes', () => {
  const third = { addresses: ['10.42.2.2'], nodeName: 'three' }
  const silent = (rank = 5, isLasting = false): Avoidance => ({ reason: 'silent', rank, isLasting })
  function reached(
    avoided: Record<string, Avoidance>,
    endpoints: Endpoint[],
    { metadata, spec }: Service = {},
    protocol = 'TCP',
  ) {
    const ports = [{ name: 'http', port: 80, nodePort: 30080, protocol }]
    const surroundings = { avoided: new Map(Object.entries(avoided)), siteNodes: new Set(['one', 'two']) }
    const service = { metadata, spec: { clusterIP: '10.43.0.7', ports, ...spec } }
    const [inside, outside] = serviceFrontends(service, [{ ...sliceOf(endpoints), ports }], { ...facts, surroundings })
    expect(outside!.endpoints).toEqual(inside!.endpoints)
    return addresses(inside!.endpoints)
  }

  test('the least doubtful ready endpoints are used', () => {
    expect(reached({ two: silent() }, [there, third])).toEqual(third.addresses)
    expect(reached({ two: silent(1), three: silent() }, [there, third])).toEqual(there.addresses)
    expect(reached({ two: silent() }, [there, { ...third, conditions: { ready: false } }])).toEqual(there.addresses)
  })

  test('UDP moves only when the silence lasts', () => {
    expect(reached({ two: silent() }, [there, third], {}, 'UDP')).toHaveLength(2)
    expect(reached({ two: silent(5, true) }, [there, third], {}, 'UDP')).toEqual(third.addresses)
  })

  test('a zone preference falls back, but a confined Service does not', () => {
    const hinted = [there, third].map((one, at) => ({ ...one, hints: { forZones: [{ name: at ? 'y' : 'z' }] } }))
    expect(reached({}, hinted)).toEqual(there.addresses)
    expect(reached({ two: silent() }, hinted)).toEqual(third.addresses)
    const confined = { metadata: { annotations: { 'skein.local/traffic-scope': 'site' } } }
    expect(reached({ two: silent() }, [there, third], confined)).toEqual(there.addresses)
    expect(reached({}, [third], confined)).toEqual([])
  })

  test('headless DNS drops an endpoint unless it is the last or has a host name', () => {
    const surroundings = { avoided: new Map([['two', silent(5, true)]]), siteNodes: new Set<string>() }
    const resolved = (...all: Endpoint[]) =>
      slicesForDns({ spec: { clusterIP: 'None' } }, [sliceOf(all)], surroundings)[0]!.endpoints
    expect(resolved(here, there)).toEqual([here])
    expect(resolved(there)).toEqual([there])
    expect(resolved(here, { ...there, hostname: 'db-0' })).toHaveLength(2)
  })
})

import { expect, test } from 'bun:test'
import { converted, web } from '../test/project.ts'
import { accountEntries, addAccounts, addImageHealth } from './image-settings.ts'

const services = (lines: Record<string, string>) =>
  `services:\n${Object.entries(lines)
    .map(([name, keys]) => `  ${name}: { image: a, restart: always, ${keys} }\n`)
    .join('')}`

test('a named user cannot run as root before the node has looked it up', () => {
  const { service, container, pod } = converted(web('user: "www-data:adm", group_add: [video, 44]'))
  expect(container.securityContext).toMatchObject({ runAsNonRoot: true })
  const entries = accountEntries(service)
  expect(entries).toEqual(['passwd:www-data', 'group:adm', 'group:video'])
  addAccounts(service, new Map(entries.map((entry, index) => [entry, index + 1])))
  expect(container.securityContext).toMatchObject({ runAsUser: 1, runAsGroup: 2, runAsNonRoot: undefined })
  expect(pod.securityContext!.supplementalGroups).toEqual([44, 3])
})

test.each([
  ['', { exec: { command: ['/bin/sh', '-c', 'ok'] }, periodSeconds: 2, timeoutSeconds: 30, failureThreshold: 5 }],
  ['healthcheck: { interval: 7s }', expect.objectContaining({ periodSeconds: 7, failureThreshold: 5 })],
  ['healthcheck: { test: own }', expect.objectContaining({ exec: { command: ['/bin/sh', '-c', 'own'] } })],
  ['healthcheck: { disable: true }', undefined],
])("the image's health check with `%s`", (keys, probe) => {
  const { service, container, found } = converted(web(keys))
  addImageHealth(service, { Test: ['CMD-SHELL', 'ok'], Interval: 2e9, Retries: 5 }, true)
  expect([container.readinessProbe, found]).toEqual([probe, []])
})

test('devices and unsafe sysctls need hostPath volumes, which Pod Security controls', () => {
  const devices = 'devices: ["/dev/a:/dev/b:r", "/dev/c:rw", { source: /dev/dri }]'
  const { pod, container, found } = converted(web(`${devices}, sysctls: [net.ipv4.ip_forward=1]`))
  expect(found).toEqual([])
  expect(pod.volumes!.map(({ hostPath }) => hostPath!.path)).toEqual(['/dev/a', '/dev/c', '/dev/dri', '/proc/sys'])
  expect(container.volumeMounts!.map(({ mountPath, readOnly }) => `${mountPath} ${readOnly}`)).toEqual([
    '/dev/b true',
    '/dev/c undefined',
    '/dev/dri undefined',
  ])
  expect(converted(web('sysctls: [net.ipv4.tcp_syncookies=1]')).pod.volumes).toBeUndefined()
})

test("a service that uses another's network starts after it, restarts with it, and has no network of its own", () => {
  const file = services({
    app: 'network_mode: "container:mid-1"',
    mid: 'container_name: mid-1, network_mode: "service:vpn"',
    vpn: '',
  })
  const { plan, service, object } = converted(file)
  expect(plan.services.map(({ name }) => name)).toEqual(['vpn', 'mid', 'app'])
  expect(service.dependencies).toMatchObject([{ service: 'mid', restarts: true }])
  expect(plan.services[0]!.workload.spec!.template.metadata!.labels).toHaveProperty(
    ['skein.local/shares-network'],
    'vpn',
  )
  expect(service.workload.spec!.template.metadata!.annotations).toEqual({ 'skein.local/uses-network': 'vpn' })
  expect(object('NetworkPolicy').spec).toMatchObject({ policyTypes: ['Ingress', 'Egress'], egress: [] })
})

test("sharing the network of a service on the host's network is the host's network", () => {
  expect(converted(services({ vpn: 'network_mode: host', app: 'network_mode: "service:vpn"' })).pod.hostNetwork).toBe(
    true,
  )
})

test.each([
  [{ a: 'network_mode: "service:b"', b: 'network_mode: "service:a"' }, 'there is a cycle'],
  [{ a: 'network_mode: "service:b"' }, 'services.a.network_mode: there is no such service'],
  [{ a: 'network_mode: "service:b", ports: ["80:80"]', b: '' }, 'publish the ports there'],
  [{ a: 'stop_signal: SIGNOPE' }, 'expected a signal'],
  [{ a: 'devices: ["/dev/a:/dev/b:x"]' }, 'expected permissions'],
])('refuses %j', (lines, message) => {
  expect(() => converted(services(lines))).toThrow(message)
})

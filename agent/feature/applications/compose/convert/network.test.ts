import { expect, test } from 'bun:test'
import { converted, web } from '../test/project.ts'

test('a service has the names that Docker gives it in each network', () => {
  const networks = 'networks: { f: { name: Front } }\nname: my_shop'
  const { plan, found } = converted(web('networks: { default: , f: { aliases: [WWW] } }', networks))
  expect(found).toEqual([])
  expect(plan.networkMembers).toEqual([
    { service: 'web', network: 'my_shop_default', isShared: false, names: ['web', 'my_shop-web-1'] },
    { service: 'web', network: 'front', isShared: true, names: ['web', 'my_shop-web-1', 'www'] },
  ])
  expect(converted(web('container_name: c, hostname: h')).plan.networkMembers![0]!.names).toEqual(['web', 'c', 'h'])
})

test.each([
  ['hostname: mail', undefined, 0],
  ['hostname: mail.shop.test', 'mail.shop.test', 0],
  ['hostname: Mail.shop.test', 'mail.shop.test', 1],
  ['hostname: mail, domainname: shop.test', 'mail.shop.test', 1],
  ['domainname: shop.test', 'web.shop.test', 1],
  ['hostname: my_mail, domainname: shop.test', undefined, 2],
  [`hostname: mail, domainname: ${'a'.repeat(60)}`, undefined, 1],
  ['hostname: mail.shop.test, network_mode: host', undefined, 1],
])('%s', (keys, override, notes) => {
  const { pod, found } = converted(web(keys))
  expect([pod.hostnameOverride, found.length]).toEqual([override, notes])
})

test.each([
  '"%{BIND:-}:81:80"',
  '"%{BIND-}:%{PORT:-81}:80/tcp"',
  '"%{BIND:-%{OTHER:-}}:81:80"',
  '{ host_ip: "%{BIND:-}", published: 81, target: 80 }',
])('the empty default in %s means all addresses', (port) => {
  const ports = (environment = {}) => converted(web(`ports: [${port}]`), {}, environment).container.ports
  expect(ports()).toEqual([{ hostPort: 81, containerPort: 80, protocol: 'TCP' }])
  expect(ports({ BIND: '127.0.0.1' })).toMatchObject([{ hostIP: '127.0.0.1' }])
})

test('an empty default elsewhere stays empty', () => {
  const { env, container } = converted(
    web('ports: ["%{PORT:-}:80"], environment: ["%{A:-}B=1"], command: ["%{A:-}:1:2"]'),
  )
  expect([env, container.ports, container.args]).toEqual([{ B: '1' }, undefined, [':1:2']])
})

test.each([
  ['', '', 'note'],
  ['environment: [DB=172.30.0.50]', '', 'note'],
  ['dns: 172.30.0.5', '', 'unsupported'],
  ['env_file: db.env', '', 'unsupported'],
  ['volumes: ["./db.env:/etc/db.conf"]', '', 'unsupported'],
  ['', 'external: true', 'unsupported'],
])('a fixed address with %j in the network %j', (keys, network, level) => {
  const rest = `  db: { image: db, networks: { back: { ipv4_address: 172.30.0.5 } } }\nnetworks: { back: { ${network} } }`
  const { found } = converted(web(keys, rest), { 'db.env': 'DB=172.30.0.5:5432' })
  expect(found).toContain(`${level} services.db.networks.back.ipv4_address`)
})

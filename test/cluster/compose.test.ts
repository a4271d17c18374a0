import { afterAll, beforeAll, expect, test } from 'bun:test'
import { cpSync, mkdirSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { allowedPortsAnnotation } from '../../api/schema/service/port-grants.ts'
import { writeImageArchive } from '../fixtures/images/archive.ts'
import { busyboxRoot, path } from '../fixtures/images/root.ts'
import { messageOf } from '../lab/failure.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'

const compose = `
x-base: &base { image: "skein.local/busybox:1", stop_grace_period: 1s }
services:
  web:
    <<: *base
    restart: always
    command: sh -c 'cat /in/rows /run/secrets/key >/www/index.html && echo $$WORD >>/www/index.html && httpd -p 81 -h /www && httpd -f -h /www'
    environment: [WORD]
    ports: ["127.0.0.1:8080:80", "8081:81"]
    tmpfs: /www
    volumes: ["./shared:/in:ro"]
    secrets: [key]
    depends_on: { fetch: { condition: service_completed_successfully } }
  fetch:
    <<: *base
    restart: on-failure
    command: wget -O /out/rows http://shop_db:5432/rows
    volumes: ["./shared:/out"]
    depends_on: { shop_db: { condition: service_healthy } }
  shop_db:
    <<: *base
    restart: always
    # The volume hides /bin, so the service starts only if the image's files were copied into it.
    command: /bin/sh -c 'echo row >>/bin/rows && httpd -f -p 5432 -h /bin'
    volumes: ["data:/bin"]
    healthcheck: { test: "wget -O - http://127.0.0.1:5432/rows", interval: 1s }
volumes: { data: }
secrets: { key: { environment: KEY } }
`

let lab: Lab
let server: Server
let visitor: Host

beforeAll(async () => {
  lab = await Lab.forTest('compose')
  server = await lab.publicServer('s1', 1, { images: ['busybox'] })
  visitor = (await (await lab.segment()).publicHost('visitor', 2)).host
  const scratch = join(server.directory, 'image')
  const config = { Cmd: ['sleep', '1000'], Env: [`PATH=${path}`], Volumes: { '/listed/': {}, '/listed/data': {} } }
  const image = { name: 'skein.local/database:1', layers: [busyboxRoot(scratch)], config }
  writeImageArchive(join(server.dataDirectory, 'images/database.tar'), image, join(scratch, 'layout'))
  const bare = join(scratch, 'bare')
  mkdirSync(join(bare, 'data'), { recursive: true })
  cpSync(realpathSync(join(image.layers[0]!, 'bin/sh')), join(bare, 'busybox'))
  await Bun.write(join(bare, 'data/settings'), 'from the image')
  await Bun.write(join(bare, 'etc/passwd'), 'root:x:0:0::/:\nshop:x:701:702::/:')
  await Bun.write(join(bare, 'etc/group'), 'shop:x:702:\nvideo:x:44:\n')
  const Healthcheck = { Test: ['CMD', '/busybox', 'test', '-e', '/data/settings'], Interval: 1e9 }
  const withoutShell = {
    Cmd: ['/busybox', 'httpd', '-f', '-p', '8080', '-h', '/data'],
    Volumes: { '/data': {} },
    ExposedPorts: { '8080/tcp': {} },
    Healthcheck,
  }
  writeImageArchive(
    join(server.dataDirectory, 'images/bare.tar'),
    { name: 'skein.local/bare:1', layers: [bare], config: withoutShell },
    join(scratch, 'bare-layout'),
  )
  await server.up()
}, 600_000)
afterAll(() => lab?.close(), 300_000)

const page = async (host: Host, address: string) =>
  (await host.run(['curl', '-s', '--noproxy', '*', '-m', '5', `http://${address}/`])).stdout

test('a Compose project starts in order, is updated, and keeps its data', async () => {
  const directory = join(server.directory, 'shop')
  await Bun.write(join(directory, 'compose.yaml'), compose)
  const up = async (word: string, expected: string) => {
    await Bun.write(join(directory, '.env'), `KEY=key-\r\nWORD=${word}\r\n`)
    const output = await server.ask('up', directory)
    await untilEqual('the page', () => page(server.host, '127.0.0.1:8080'), expected)
    return output
  }
  await up('one', 'row\nkey-one\n')
  await untilEqual('the public port', () => page(visitor, '51.10.0.1:8081'), 'row\nkey-one\n')
  expect(await page(visitor, '51.10.0.1:8080')).toBe('')
  expect(await up('two', 'row\nkey-two\n')).toContain('shop-db: up to date')

  expect(await server.ask('down', directory)).toMatch(/web: removed.*shop-db: removed.*volume data: kept/s)
  expect(await server.kubectl(['-n', 'shop', 'get', 'pods,svc,secrets,pvc', '-o', 'name'])).toMatch(
    /^persistentvolumeclaim\/data\s*$/,
  )
  await up('two', 'row\nrow\nkey-two\n')
  await server.ask('down', '-p', 'shop', '--volumes')
  await untilEqual('the PVCs', () => server.kubectl(['-n', 'shop', 'get', 'pvc', '-o', 'name']), '')
}, 600_000)

test("keeps an image's own volumes, and the running service if the new image is missing", async () => {
  const file = join(server.directory, 'own/compose.yaml')
  const up = async (tag: number, keys: string) => {
    const common = 'restart: always, stop_grace_period: 1s, pull_policy: never, volumes: ["./listed:/listed"]'
    await Bun.write(file, `services: { db: { image: "skein.local/database:${tag}", ${common}, ${keys} } }`)
    return server.ask('up', file)
  }
  const run = (script: string) => server.kubectl(['-n', 'own', 'exec', 'deploy/db', '--', 'sh', '-c', script])
  expect(await up(1, '')).not.toContain('warning')
  await run('echo row >/listed/data/rows')
  expect(await up(1, 'environment: [A=1]')).toContain('db: recreated')
  expect(await messageOf(up(2, ''))).toContain('no service was changed')
  expect(await run('cat /listed/data/rows')).toContain('row')
  expect(await messageOf(up(1, 'scale: 2'))).toContain('its replicas would lose')
}, 600_000)

test("uses an image's user, health check and files, and honours devices, sysctls, signals and shared networks", async () => {
  const directory = join(server.directory, 'docker')
  const up = async (user: string) => {
    await Bun.write(
      join(directory, 'compose.yaml'),
      `services:
  vpn: { image: "skein.local/bare:1", restart: always, stop_grace_period: 1s, user: ${user}, group_add: [video], sysctls: [net.ipv4.conf.all.src_valid_mark=1] }
  app:
    image: skein.local/busybox:1
    restart: always
    network_mode: service:vpn
    depends_on: { vpn: { condition: service_healthy } }
    devices: ["/dev/loop-control:/dev/ttyACM0:r"]
    volumes: ["./out:/out"]
    stop_signal: SIGUSR1
    command: [sh, -c, "trap 'echo saved >>/out/stops; exit' USR1; while sleep 0.2; do :; done"]`,
    )
    return server.ask('up', directory)
  }
  const kubectl = (...words: string[]) => server.kubectl(['-n', 'docker', ...words])
  const inApp = (script: string) => kubectl('exec', 'deploy/app', '--', 'sh', '-c', script)
  const settings = () => inApp('wget -qO- http://127.0.0.1:8080/settings').catch(String)
  expect(await messageOf(up('absent'))).toContain('/etc/passwd has no entry for absent')
  expect(await up('shop')).not.toContain('warning: neither')
  expect(await kubectl('exec', 'deploy/vpn', '--', '/busybox', 'id')).toMatch(/uid=701.*gid=702.*44/)
  expect(await settings()).toBe('from the image')
  expect(await inApp('cat /proc/sys/net/ipv4/conf/all/src_valid_mark')).toContain('1')
  // Containers may not open this device by default.
  await inApp('exec 3</dev/ttyACM0')
  await kubectl('delete', 'pod', '-l', 'skein.local/compose-service=vpn')
  await untilEqual("the new pod's network", settings, 'from the image')
  expect(await Bun.file(join(directory, 'out/stops')).text()).toBe('saved\n')
  await kubectl('label', 'namespace', 'docker', 'pod-security.kubernetes.io/enforce=baseline')
  const { spec } = JSON.parse(await kubectl('get', 'deploy', 'app', '-o', 'json'))
  const copy = join(directory, 'pod.json')
  await Bun.write(copy, JSON.stringify({ ...spec.template, apiVersion: 'v1', kind: 'Pod', metadata: { name: 'copy' } }))
  expect(await messageOf(kubectl('create', '--dry-run=server', '-f', copy))).toContain('hostPath')
}, 600_000)

test('fails for as long as a port is refused', async () => {
  const file = join(server.directory, 'notes/compose.yaml')
  const keys = 'restart: always, stop_grace_period: 1s, command: sleep 1000, ports: ["10250:80"]'
  await Bun.write(file, `services: { db: { image: "skein.local/busybox:1", ${keys} } }`)
  // With --timeout, the command does not wait long for the port. It is repeated until the pod runs.
  const outcome = async () => {
    const { exitCode, stderr } = await server.skein(['up', file, '--timeout', '1s', '--data-dir', server.dataDirectory])
    return `${exitCode} ${stderr.match('TCP port 10250')}`
  }
  await untilEqual('the outcome', outcome, '1 TCP port 10250')
  await server.kubectl(['annotate', 'namespace', 'notes', `${allowedPortsAnnotation}=TCP/10250`])
  expect(await server.ask('up', file)).toContain('db: up to date')
}, 600_000)

test("serves Traefik's labels through the ingress proxy, and closes a router that it cannot protect", async () => {
  const file = join(server.directory, 'wiki/compose.yaml')
  const hash = (await Bun.password.hash('word', { algorithm: 'bcrypt', cost: 4 })).replaceAll('$', '$$$$')
  const router = (name: string, path: string, middlewares: string) => [
    `traefik.http.routers.${name}.rule=Host("wiki.test") && PathPrefix("${path}")`,
    `traefik.http.routers.${name}.middlewares=${middlewares}`,
  ]
  const up = async (...routers: string[][]) => {
    const labels = [
      'traefik.enable=true',
      `traefik.http.middlewares.auth.basicauth.users=me:${hash}`,
      'traefik.http.middlewares.cut.stripprefix.prefixes=/staff',
      ...routers.flat(),
    ]
    const web = { image: 'skein.local/bare:1', restart: 'always', stop_grace_period: '1s', labels }
    await Bun.write(file, JSON.stringify({ services: { web } }))
    return server.ask('up', file)
  }
  const status = async (path: string, ...flags: string[]) => {
    const curl = ['curl', '-s', '--noproxy', '*', '-m', '5', '-o', '/dev/null', '-w', '%{http_code}', ...flags]
    return (await visitor.run([...curl, '-H', 'Host: wiki.test', `http://51.10.0.1${path}`])).stdout
  }
  const statuses = async () =>
    [
      await status('/settings'),
      await status('/staff/settings'),
      await status('/staff/settings', '-u', 'me:word'),
      await status('/admin'),
    ].join(' ')
  const staff = router('staff', '/staff', 'auth,cut')
  await up(router('site', '/', ''), staff, router('admin', '/admin', 'sso@file'))
  await untilEqual('the statuses', statuses, '200 401 200 503')
  expect(await up(staff)).toContain('web: up to date')
  await untilEqual('the statuses', statuses, '404 401 200 404')
  await server.ask('down', file)
  expect(await server.kubectl(['-n', 'wiki', 'get', 'ingress,middlewares,svc,secrets,netpol', '-o', 'name'])).toBe('')
}, 600_000)

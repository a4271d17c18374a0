/** A laptop and a server, each behind a NAT with random ports. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ConnectReport } from '../../agent/feature/network/connect/shared/report.ts'
import type { Host } from '../lab/host.ts'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { builtClient, type Client, Laptop } from '../lab/laptop.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(300_000)

const web = 'http://web.shop.svc.cluster.local'
let lab: Lab
let server: Server
let laptop: Laptop
let router: Host
let client: Client
let profile: string
let untouched: string

const kubectl = (line: string) => server.kubectl(line.split(' '))
const grant = () => kubectl('-n shop create rolebinding alice --clusterrole=edit --user=alice')
const report = async (): Promise<ConnectReport> => JSON.parse(await server.ask('connect', 'list', '--output', 'json'))
const refusalOf = (file: string) => laptop.connect(file).then(() => 'connected', String)

beforeAll(async () => {
  lab = await Lab.forTest('connect')
  await lab.rendezvous('meet', 10, 49737)
  const flags = ['--rendezvous', '51.10.0.10:49737', '--dht', 'none']
  ;({ server } = await lab.siteServer('s1', 1, 'random', { flags, images: ['busybox'] }))
  const site = await (await lab.segment()).site('laptop', 2, 'random')
  router = site.router
  laptop = await Laptop.open(site.host, join(server.directory, 'laptop'), '192.168.2.1')
  await server.up()
  const script = 'echo hello >/tmp/index.html; httpd -h /tmp; exec nc -ll -p 7 -e cat'
  for (const name of ['shop', 'bank']) {
    await kubectl(`create namespace ${name}`)
    await server.kubectl([
      '-n',
      name,
      'create',
      'deployment',
      'web',
      '--image=skein.local/busybox:1',
      '--',
      'sh',
      '-c',
      script,
    ])
    await kubectl(`-n ${name} create service clusterip web --tcp=80,7`)
    await kubectl(`-n ${name} expose deployment web --name=pods --port=80 --cluster-ip=None`)
  }
  await grant()
  for (const name of ['shop', 'bank']) await kubectl(`-n ${name} rollout status deployment/web`)
  profile = join(laptop.directory, 'alice')
  await server.ask('connect', 'add', 'alice', '--out', profile)
  untouched = await laptop.networkState()
  client = await laptop.connect(profile)
})

afterAll(async () => {
  for (const pid of (await laptop?.tunnels()) ?? []) process.kill(pid)
  await laptop?.close()
  await lab?.close()
})

test('the laptop reaches Services by name, the API and the dashboard', async () => {
  await untilEqual('the Service', () => laptop.status(web), 200)
  await untilEqual('the headless Service', () => laptop.status('http://PODS.shop.svc.Cluster.Local'), 200)
  const own = ['--kubeconfig', profile, '--cache-dir', join(laptop.directory, 'kubectl')]
  expect((await laptop.run(['env', 'NO_PROXY=*', 'kubectl', ...own, 'auth', 'whoami'])).stdout).toContain('alice')
  expect(await laptop.status('http://127.0.0.1:6480')).toBe(200)
  expect((await report()).sessions).toContainEqual(expect.objectContaining({ user: 'alice', node: 's1' }))
  expect(await kubectl('get --raw /metrics')).toMatch(/^skein_connect_sessions [1-9]/m)
})

test("another namespace's Service has no name and no reachable address, and the attempt is audited", async () => {
  expect((await laptop.run(['getent', 'hosts', 'web.bank.svc.cluster.local'])).exitCode).toBe(2)
  for (const query of ['service web -o jsonpath={.spec.clusterIP}', 'pods -o jsonpath={.items[0].status.podIP}']) {
    expect(await laptop.status(`http://${await kubectl(`-n bank get ${query}`)}`)).toBe(0)
    expect(await laptop.status(`http://${await kubectl(`-n shop get ${query}`)}`)).toBe(200)
  }
  const audit = await server.ask('audit', '--user', 'alice', '--output', 'json')
  expect(audit).toMatch(/bank\/services\/web\/proxy.*"code":403/)
  expect(audit).toMatch(/shop\/services\/web\/proxy.*"code":101/)
})

test('deleting the role binding ends an open connection', async () => {
  const echo = await laptop.openEcho('web.shop.svc.cluster.local')
  await kubectl('-n shop delete rolebinding alice')
  expect(await echo.exited).toBe(1)
  await grant()
})

test('SIGKILL leaves nothing behind, and an overlapping network must be excluded', async () => {
  expect(await laptop.networkState()).not.toBe(untouched)
  client.child.kill('SIGKILL')
  await untilEqual('the network', () => laptop.networkState(), untouched)
  await laptop.host.output(['ip', 'route', 'add', '10.42.9.0/24', 'dev', 'eth0'])
  expect(await refusalOf(profile)).toContain('--exclude 10.42.9.0/24')
  client = await laptop.connect(profile, '--exclude', '10.42.9.0/24')
  await laptop.host.output(['ip', 'route', 'delete', '10.42.9.0/24'])
  expect(await laptop.status(web)).toBe(200)
})

test('revoking the user ends the open connection and the session, and refuses the next session', async () => {
  const echo = await laptop.openEcho('web.shop.svc.cluster.local')
  await server.ask('user', 'revoke', 'alice')
  expect([await echo.exited, await client.child.exited]).toEqual([1, 1])
  expect(await client.stderr).toContain('the access of alice was revoked')
  expect(await laptop.networkState()).toBe(untouched)
  expect(await refusalOf(profile)).toContain('the access of alice was revoked')
  await server.ask('connect', 'remove', (await report()).profiles[0]!.id)
  await until('the profile is gone', async () => (await report()).profiles.length === 0)
})

test('after one login, kubectl and the dashboard work without a variable or an open terminal', async () => {
  const file = join(laptop.directory, 'dana')
  expect(await server.ask('user', 'add', 'dana', '--role', 'cluster-admin', '--out', file)).toContain(
    'skein login dana',
  )
  const [own, skein, kubectl] = await Promise.all([
    laptop.giveToUser(file),
    laptop.giveToUser(builtClient),
    laptop.giveToUser(Bun.which('kubectl')!),
  ])
  const run = async (program: string, line: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await laptop.run(laptop.asUser(program, ...line.split(' ')))
    return `${exitCode} ${stdout}${stderr}`
  }
  const kube = join(laptop.directory, 'run/home/.kube')
  const config = (): string => readFileSync(join(kube, 'config'), 'utf8')
  const whoami = (): Promise<string> => run(kubectl, 'auth whoami -o jsonpath={.status.userInfo.username}')
  const { profile } = JSON.parse((await run(skein, `login ${own} -o json`)).slice(2))
  expect(await Promise.all([whoami(), whoami(), whoami()])).toEqual(['0 dana', '0 dana', '0 dana'])
  await until('one tunnel is left', async () => (await laptop.tunnels()).length === 1)
  expect(await run(kubectl, '--context site -n shop exec deployment/web -- echo hello')).toBe('0 hello\n')
  expect(await run(skein, 'node list')).toMatch(/^s1 +linked/m)

  const [link] = (await run(skein, 'dashboard')).match(/http:\S+/)!
  const curl = (line: string): Promise<string> => run('curl', `-s -b cookies -c cookies ${line}`)
  const [, secret] = (await curl(link)).match(/setItem\('session', '(.+?)'/)!
  const { origin } = new URL(link)
  expect(await curl(`-H x-skein-session:${secret} ${origin}/session`)).toContain('"user":"dana"')
  expect([await laptop.status(link), await laptop.status(origin)]).toEqual([403, 403])

  expect(await run(skein, 'user renew')).toStartWith('0 ')
  expect(await whoami()).toBe('0 dana')

  // After a reboot, another program has the port.
  process.kill((await laptop.tunnels())[0]!, 'SIGKILL')
  const port = config().match(/127\.0\.0\.1:(\d+)/)![1]
  const script = `Bun.listen({ hostname: '127.0.0.1', port: ${port}, socket: { data: (one) => one.end() } }); console.log()`
  // The killed process may keep its socket after it has left the process list.
  await until('the other program listens', async () => {
    const { done } = await laptop.spawn([process.execPath, '-e', script]).stdout.getReader().read()
    return !done
  })
  await whoami()
  expect(config()).not.toContain(`127.0.0.1:${port}`)
  expect(await whoami()).toBe('0 dana')

  await server.ask('user', 'revoke', 'dana')
  expect(await whoami()).toContain('the access of dana was revoked')
  expect(await run(skein, `login ${profile}`)).toStartWith('1 skein: nothing was changed')
  expect(await run(skein, 'logout')).toStartWith('0 Logged out')
  await until('the tunnel has ended', async () => (await laptop.tunnels()).length === 0)
  expect(readdirSync(join(kube, 'skein'))).toEqual([])
  expect(config()).not.toContain('dana')
})

test('an unprivileged user administers the cluster, also with the client for laptops and without UDP', async () => {
  const file = join(laptop.directory, 'bob')
  await server.ask('connect', 'add', 'bob', '--out', file)
  await kubectl('create clusterrolebinding bob --clusterrole=cluster-admin --user=bob')
  const [own, full, small] = await Promise.all([
    laptop.giveToUser(file),
    laptop.giveToUser(builtExecutable),
    laptop.giveToUser(builtClient),
  ])
  const run = (program: string, line: string, kubeconfig = own) =>
    laptop.run(laptop.asUser(`KUBECONFIG=${kubeconfig}`, program, ...line.split(' ')))
  const printed = (text: string) => ({ exitCode: 0, stderr: '', stdout: expect.stringContaining(text) })
  expect(await run(full, `node list --kubeconfig ${own}`)).toMatchObject(printed('s1'))

  await (await lab.segment()).blockUdp(router)
  expect(await run(small, 'connect add carol --out carol')).toMatchObject(printed('Created'))
  expect(await server.ask('audit', '--user', 'bob', '--output', 'json')).toContain('connect-add')
  // This loads every command.
  expect(await run(small, 'completion bash')).toMatchObject(printed('connect'))
  expect((await run(small, 'rendezvous')).stderr).toContain('is not part of this client')

  const { child, events } = await laptop.connectWith(laptop.asUser(small, 'connect', 'up', own))
  const { kubeconfig } = events.at(-1)!
  expect(
    await run(await laptop.giveToUser(Bun.which('kubectl')!), '--context site auth whoami', kubeconfig),
  ).toMatchObject(printed('bob'))
  expect(await laptop.status('http://127.0.0.1:6480')).toBe(200)
  await server.ask('user', 'revoke', 'bob')
  expect(await child.exited).toBe(1)
  expect((await run(small, 'node list', kubeconfig)).stderr).toContain('the access of bob was revoked')
})

/** HelmCharts on three servers. The third runs the last release. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { chartArchive, helmChart, hookJob } from '../fixtures/helm-chart.ts'
import { credentials, pullSecret, unpackRegistry } from '../fixtures/registry/registry.ts'
import { Lab } from '../lab/lab.ts'
import { leaderOf } from '../lab/leader.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(300_000)

const oldRelease = await releaseExecutable()
const servers: Server[] = []
let lab: Lab

const kubectl = (line: string, stdin?: string) => servers[1]!.kubectl(line.split(' '), { stdin })
const apply = (object: object) => kubectl('apply -f -', JSON.stringify(object))
const untilReady = (which: string) =>
  kubectl(`wait --for=condition=Ready --timeout=100s helmchart ${which}`).catch(async (cause) => {
    throw new Error(await kubectl('get helmcharts,pods -A -o wide'), { cause })
  })

beforeAll(async () => {
  lab = await Lab.forTest('helm')
  for (const number of [1, 2, 3]) {
    const executable = number === 3 ? oldRelease : undefined
    const server = await lab.publicServer(`s${number}`, number, {
      executable,
      images: ['busybox'],
      flags: ['--dht', 'none'],
    })
    if (number === 1) await server.foundWith(oldRelease)
    await server.up(servers[0] ? ['--join', await servers[0].token()] : [])
    servers.push(server)
  }
})

afterAll(() => lab.close())

test('a chart comes from a private OCI registry, in the pod network and in the host network', async () => {
  const { directory, host } = servers[0]!
  const [addr, { username, password }] = ['51.10.0.1:5000', credentials]
  const file = (name: string, content: string | Buffer) => {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }
  const htpasswd = {
    realm: 'test',
    path: file('htpasswd', `${username}:${await Bun.password.hash(password, 'bcrypt')}`),
  }
  const settings = JSON.stringify({ version: 0.1, storage: { inmemory: {} }, http: { addr }, auth: { htpasswd } })
  const serve = [unpackRegistry(join(directory, 'registry')), 'serve', file('registry.yml', settings)]
  await using _registry = Bun.spawn(host.command(serve), { stdout: 'ignore', stderr: 'ignore' })
  await until('the registry listens', async () => (await host.run(['curl', '--noproxy', '*', addr])).exitCode === 0)
  await servers[0]!.ask(
    'helm',
    'push',
    file('shop.tgz', chartArchive()),
    `oci://${addr}/charts`,
    '--plain-http',
    `--username=${username}`,
    `--password=${password}`,
  )
  await kubectl(
    '-n kube-system apply -f -',
    JSON.stringify({ apiVersion: 'v1', kind: 'Secret', ...pullSecret('login', addr) }),
  )
  await kubectl(
    `-n kube-system create secret generic basic --from-literal=username=${username} --from-literal=password=${password}`,
  )
  const spec = { chartContent: '', chart: `oci://${addr}/charts/shop`, plainHTTP: true }
  await apply(
    helmChart('kube-system', 'pod', { ...spec, dockerRegistrySecret: { name: 'login' }, driver: 'configmap' }),
  )
  await apply(helmChart('kube-system', 'host', { ...spec, authSecret: { name: 'basic' }, bootstrap: true }))
  await untilReady('-n kube-system pod host')
  await kubectl('-n kube-system get configmap sh.helm.release.v1.pod.v1')
  expect(await kubectl('get nodes -l !skein.local/helm -o name')).toBe('')
})

test('an installation finishes once, although the leader is killed meanwhile', async () => {
  await until('all three vote', async () => (await servers[0]!.status())?.quorum?.voters.length === 3, 200_000)
  const leader = await leaderOf(servers)
  await kubectl(`cordon ${leader.name}`)
  await apply(helmChart('default', 'slow', { values: { extra: [hookJob('sleep 15')] } }))
  await until('the hook runs', async () => (await kubectl('get pods -l job-name=hook')).includes('Running'))
  await leader.end('SIGKILL')
  const others = servers.filter((server) => server !== leader)
  await until('another node leads', () => leaderOf(others).then(Boolean, () => false))
  await leader.up()
  await untilEqual('the revisions', () => kubectl('get secrets -l name=slow -o jsonpath={..labels.status}'), 'deployed')
  await untilReady('slow')
})

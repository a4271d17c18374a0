/** What a viewer, an operator and a namespace's editor can do from a laptop, with the profiles of `skein user add`. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { helmChart } from '../fixtures/helm-chart.ts'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { Laptop } from '../lab/laptop.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(300_000)

let lab: Lab
let server: Server
let laptop: Laptop

const kubectl = (line: string) => server.kubectl(line.split(' '))

/** The exit status, followed by all output. kubectl runs on the server, which reaches the API without a tunnel. */
async function skein(user: string, line: string): Promise<string> {
  const env = ['env', `KUBECONFIG=${join(laptop.directory, user)}`, `HOME=${laptop.directory}`]
  const { exitCode, stdout, stderr } = await (line.startsWith('kubectl ')
    ? server.host.run([...env, ...line.split(' ')])
    : laptop.run([...env, builtExecutable, ...line.split(' ')]))
  return `${exitCode} ${stdout}${stderr}`
}

async function expectOutputs(user: string, expected: Record<string, RegExp>): Promise<void> {
  for (const [line, pattern] of Object.entries(expected)) {
    const output = await skein(user, line)
    expect(output, `${user}: ${line}`).toMatch(pattern)
    if (user === 'bob' && !line.includes('bank')) expect(output).not.toContain('bank')
  }
}

beforeAll(async () => {
  lab = await Lab.forTest('roles')
  server = await lab.publicServer('s1', 1, { images: ['busybox'], flags: ['--dht', 'none'] })
  const { host } = await (await lab.segment()).publicHost('laptop', 2)
  laptop = await Laptop.open(host, join(server.directory, 'laptop'), '192.0.2.1')
  const destination = join(server.directory, 'usb')
  mkdirSync(destination)
  await server.start([
    '--site',
    'shop',
    '--snapshots',
    destination,
    '--recovery-key-file',
    join(server.directory, 'key'),
  ])
  await server.ready()
  await server.writeKubeconfig()
  const pod = scriptPod('db', 'echo started; exec sleep 3600', {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
  })
  for (const name of ['shop', 'bank']) {
    await kubectl(`create namespace ${name}`)
    const objects = [claim('data'), pod].map((one) => ({ ...one, metadata: { ...one.metadata, namespace: name } }))
    await server.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(...objects) })
    await kubectl(`-n ${name} create deployment web --image=skein.local/busybox:1 -- missing`)
  }
  for (const [user, role] of Object.entries({ vera: 'viewer', olga: 'operator', bob: 'edit -n shop' }))
    await server.ask('user', 'add', user, '--role', ...role.split(' '), '--out', join(laptop.directory, user))
  for (const name of ['shop', 'bank']) await kubectl(`-n ${name} wait --for=condition=Ready pod/db --timeout=120s`)
})

afterAll(async () => {
  await laptop?.close()
  await lab?.close()
})

test('a viewer sees the fleet, but no Secret or log, and changes nothing', async () => {
  await until('both workloads are down', async () => /bank.*shop\/|shop\/.*bank/s.test(await skein('vera', 'health')))
  await expectOutputs('vera', {
    status: /^0 .*s1/s,
    'node list': /^0 .*s1/s,
    'site list': /^0 .*shop/s,
    rollouts: /^0 There are no/,
    'volumes list -n shop': /^0 .*shop\/data/s,
    'volumes backups': /^0 .*bank\/data.*shop\/data/s,
    'site check shop -n shop': /no neighbour can take over/,
    usage: /^0 .*view of s1/s,
    'user list': /bob .*shop\/edit.*olga .*skein:operator/s,
    'volumes backup shop/data': /^1 .*needs the role operator/,
    'logs -n shop db': /^1 .*the role view in the namespace shop/,
    'node logs s1': /^1 .*lacks the role cluster-admin/,
    'kubectl -n shop logs db': /^1 .*Forbidden/,
  })
})

test("a namespace's editor sees and backs up only that namespace, and replaces no older backup", async () => {
  await server.ask('backup', 'schedule', '--keep', '1')
  await until('the log is found', async () => /^0 .* s1 db\/main started\n/.test(await skein('bob', 'logs db')))
  await expectOutputs('olga', { 'volumes backup shop/data': /^0 shop\/data backed up/m })
  await expectOutputs('bob', {
    health: /^[13] namespace shop: .*Deployment shop\/web (has no ready pod|is in a crash loop)/s,
    'health -o json': /"namespace": ?"shop"/,
    'health --past': /^0 (?!.*(bank|forbidden))/s,
    'health --past -n bank': /^1 .*the role view in the namespace bank/,
    rollouts: /^0 There are no/,
    'volumes list -n shop': /^0 .*shop\/data/s,
    'volumes show shop/data': /^0 PVC: +shop\/data/,
    'volumes backup shop/data': /^0 .*shop\/data backed up/s,
    'volumes backups': /^0 .*shop\/data/s,
    'volumes backups shop/data': /^0 ID.*\n.*consistent.*\n.*consistent/,
    'site check shop -n shop': /no neighbour can take over/,
    usage: /^0 .*usage of the namespace shop/s,
    status: /^1 .*needs the role viewer/,
    'logs -n bank': /^1 .*the role view in the namespace bank/,
    'volumes list -n bank': /^1 .*the role view in the namespace bank/,
    'volumes backup bank/data': /^1 .*the role edit in the namespace bank/,
  })
})

test("an editor cannot use the ServiceAccount of a HelmChart's failing Job, which can itself write", async () => {
  const failing = helmChart('shop', 'failing', {
    chartContent: undefined,
    chart: 'missing',
    repo: 'http://127.0.0.1:1',
  })
  await server.kubectl(['create', '-f', '-'], { stdin: manifest(helmChart('shop', 'app'), failing) })
  await kubectl('-n shop wait --for=condition=Ready helmchart/app --timeout=120s')
  await kubectl('-n shop get rolebinding skein:helm:failing')
  await expectOutputs('bob', {
    'kubectl create token helm-failing': /^1 .*leads to the role of the HelmChart/,
    'kubectl exec job/helm-install-failing -- kubectl version': /^1 .*leads to the role of the HelmChart/,
    'kubectl --as system:serviceaccount:shop:helm-failing create rolebinding mine --clusterrole=admin --user=bob':
      /^1 .*only the Job of the HelmChart/,
  })
})

test('an editor gets neither root nor a foreign host name, and a revoked name loses its roles', async () => {
  const privileged = 'run root --image=skein.local/busybox:1 --privileged'
  await expectOutputs('bob', {
    [`kubectl ${privileged}`]: /^1 .*violates PodSecurity/,
    'kubectl run urgent --image=skein.local/busybox:1 --overrides={"spec":{"priorityClassName":"system-node-critical"}}':
      /^1 .*uses the priority class/,
    'kubectl create ingress nas --rule=nas.lan/*=web:80': /^1 .*may not use the host name nas.lan/,
  })
  const add = (role: string) => server.ask('user', 'add', 'eve', '--role', role, '--out', join(laptop.directory, role))
  expect(await add('edit').catch(String)).toContain('--force')
  expect(await skein('vera', 'health -o json')).not.toMatch(/tenant-|pod-security-/)
  await add('cluster-admin')
  await server.ask('user', 'revoke', 'eve')
  await add('viewer')
  await expectOutputs('viewer', { 'kubectl get nodes': /^0 .*s1/s, 'kubectl get secrets': /^1 .*Forbidden/ })
})

test('an operator drains and restarts, but cannot relabel a node', async () => {
  await expectOutputs('olga', {
    'kubectl -n bank rollout restart deployment/web': /^0 .*restarted/,
    'kubectl drain s1 --pod-selector app=web': /^0 .*evicted.*drained/s,
    'kubectl uncordon s1': /^0 .*uncordoned/,
    'kubectl label node s1 a=b': /^1 .*can only cordon it/,
    'node restart s1 --force': /^1 .*lacks the role cluster-admin/,
    'node restart s1 --no-wait': /^0 s1 is restarting/,
  })
})

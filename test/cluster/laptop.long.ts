/** An administrator runs three servers behind NAT from an unprivileged laptop behind another NAT, with the client for laptops. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdirSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { builtClient, Laptop } from '../lab/laptop.ts'
import { claimed, folderClaim, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene } from '../lab/sites/upgrade-scene.ts'
import { create } from '../storage/copied-volumes.ts'

setDefaultTimeout(1_200_000)

let cluster: SiteCluster
let laptop: Laptop
let client: string
/** The two servers of the shop. The test plays the shop's applications through `first`. */
let first: Server
let second: Server

async function run(line: string, user = 'ann') {
  const child = laptop.spawn(laptop.asUser(`KUBECONFIG=${user}.kubeconfig`, client, ...line.split(' ')))
  const text = (await Promise.all([child.stdout.text(), child.stderr.text()])).join('')
  console.log(`${user}$ skein ${line}\n${text}`)
  return { exitCode: await child.exited, text }
}

async function skein(line: string, user?: string): Promise<string> {
  const { exitCode, text } = await run(line, user)
  if (exitCode !== 0) throw new Error(`skein ${line}: ${text}`)
  return text
}

const shows = (line: string, text: RegExp) =>
  cluster.until(`${line} shows ${text}`, async () => text.test((await run(line)).text) || void (await Bun.sleep(5000)))

beforeAll(async () => {
  cluster = await SiteCluster.open('laptop', { nodes: 3, perSite: 2, siteNames: ['shop', 'office'] })
  ;[first, second] = cluster.servers as [Server, Server]
  const destination = join(first.directory, 'backups')
  mkdirSync(destination)
  await Bun.write(join(first.configDirectory, 'config.yaml'), JSON.stringify({ snapshots: destination }))
  await cluster.start()
  const { host } = await (await cluster.lab.segment()).site('laptop', 9, 'random')
  laptop = await Laptop.open(host, join(first.directory, 'laptop'), '192.168.9.1')
  const profile = join(first.directory, 'ann.kubeconfig')
  await first.ask('user', 'add', 'ann', '--role', 'cluster-admin', '--out', profile)
  await laptop.giveToUser(profile)
  client = await laptop.giveToUser(builtClient)
})

afterAll(async () => {
  await laptop?.close()
  await cluster?.close()
})

test('she adds a colleague, who cannot administer the cluster', async () => {
  await skein('user add bob --role edit -n default')
  await skein('log -n default', 'bob')
  expect((await run('token add', 'bob')).text).toContain('needs a cluster administrator')
})

test('they find a crash on a dead node', async () => {
  const options = { mounts: [], nodeName: second.name, restartPolicy: 'Never' }
  await create(first, scriptPod('report', 'echo bad row $((16 + 1)); exit 3', options))
  await shows('why pod/report', /bad row 17/)
  await cluster.unplug(second)
  await second.powerOff()
  try {
    await shows('health', /n2 is down/)
    expect(await skein('why pod/report', 'bob')).toContain('bad row 17')
    expect((await run('node logs n2')).text).toContain('n2 cannot be reached')
  } finally {
    await cluster.plugIn(second)
    await second.start()
    await cluster.untilReady()
  }
})

test("she restores the shop's volume", async () => {
  const pod = scriptPod('db', 'exec sleep 9999', {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
    nodeSelector: { 'kubernetes.io/hostname': first.name },
    terminationGracePeriodSeconds: 1,
  })
  const sell = async (day: string) => {
    await create(first, pod)
    await first.kubectl(['wait', 'pod/db', '--for=condition=Ready', '--timeout=200s'])
    const orders = await first.kubectl(['exec', 'db', '--', 'sh', '-c', `echo ${day} >>/data/orders; cat /data/orders`])
    await first.kubectl(['delete', 'pod', 'db'])
    return orders
  }
  await create(first, folderClaim('data'))
  await sell('monday')
  await skein('volumes backup default/data')
  await sell('tuesday')
  await skein('volumes restore default/data --replace --yes')
  expect(await sell('wednesday')).toBe('monday\nwednesday\n')
})

test('she upgrades from a file on the laptop, and starts a rollback', async () => {
  const scene = new UpgradeScene(cluster)
  const release = await scene.release('next')
  for (const name of readdirSync(dirname(release))) await laptop.giveToUser(join(dirname(release), name))
  await skein(`upgrade trust ${await laptop.giveToUser(`${scene.keyFile}.pub`)}`)
  await skein('upgrade start ./skein --min-healthy 30s')
  expect(await scene.checksums()).toEqual([await checksumOf(release)])
  await skein('upgrade rollback')
  expect(await skein('upgrade status')).toContain('Rolling back')
})

test('each change is in the audit log under her name', async () => {
  // Agents restart meanwhile, because the rollback continues.
  for (const call of [
    'user-add',
    'volume-backup',
    'volume-restore\\S*',
    'upgrade-trust',
    'upgrade-start',
    'upgrade-steer',
  ])
    await shows('audit --user ann', new RegExp(` ann: ${call} .*: 200$`, 'm'))
  await shows('audit --user bob', /bob: token-create .*: 403/)
})

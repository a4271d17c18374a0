/**
 * Release 0.6.0 runs three DRBD mirrors on two real hosts, and is upgraded while a till sells. Each mirror leaves DRBD for another
 * reason. The tests build on each other.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { VolumeState } from '../../api/object/volume-kind.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { RealServer } from '../lab/real-server.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { Shop, smallShop } from '../lab/sites/shop.ts'
import { UpgradeScene } from '../lab/sites/upgrade-scene.ts'
import { volumesOf } from './copied-volumes.ts'
import { whileSelling } from './mirrored-sales.ts'

setDefaultTimeout(1800_000)

const images = '/var/lib/skein/worker/storage/.images'
const database = 'data-db-0'
let till: LanTill
let shop: Shop
let upgrade: UpgradeScene
let next: string
let primary: RealServer
let standby: RealServer
let isIntact = true

const stateOf = async (pvc: string): Promise<VolumeState> =>
  (await volumesOf(shop.office)).find(({ spec }) => spec.claim.name === pvc)!.status

/** The PVCs that this server still mirrors with DRBD. */
async function onDrbd({ machine }: RealServer): Promise<string[]> {
  const records = (await machine.output(`cat ${images}/*/record.json`)).split('\n').map((line) => JSON.parse(line))
  return records.flatMap(({ notes, claim }) => (notes?.mirror?.hasMetadata ? claim.name : [])).sort()
}

function untilCurrent(expectedOnDrbd: string[]): Promise<void> {
  return shop.until(`all mirrors are current, and DRBD has [${expectedOnDrbd}]`, async () => {
    await Bun.sleep(2000)
    for (const server of till.servers) if (!Bun.deepEquals(await onDrbd(server), expectedOnDrbd)) return false
    return (await volumesOf(shop.office)).every(({ status }) => status.mirror?.state === 'current')
  })
}

/** Appends each start and each graceful stop to a file in its PVC, and prints that file. */
function diaryPod(name: string, pvc: string, restartPolicy: 'Always' | 'Never', node: RealServer): Pod {
  const note = (word: string): string => `echo ${word} >>/data/diary; sync /data/diary`
  const script = `trap '${note('stop')}; exit' TERM; ${note('start')}; echo $(cat /data/diary); sleep 9999 & wait`
  const nodeSelector = { 'kubernetes.io/hostname': node.name }
  const mounts = [{ name: pvc, mountPath: '/data' }]
  const pod = scriptPod(name, script, { mounts, volumes: [claimed(pvc)], restartPolicy, nodeSelector })
  pod.spec!.containers[0]!.image = 'registry.test/busybox:1'
  return pod
}

const untilDiary = (pod: string, words: string): Promise<void> =>
  shop.until(`${pod} prints "${words}"`, async () => {
    await Bun.sleep(2000)
    return (await shop.kubectl(shop.office, 'logs', pod)).trim() === words
  })

async function restarts(): Promise<Record<string, number>> {
  const pods = await shop.pods(shop.office)
  return Object.fromEntries(
    pods.map(({ metadata, status }) => [metadata!.name, status!.containerStatuses![0]!.restartCount]),
  )
}

beforeAll(async () => {
  const equipment = { flags: [], images: ['busybox', 'postgres'], executable: await releaseExecutable() }
  shop = await Shop.open('from-drbd', { ...smallShop, ...equipment, realHosts: [{}, {}] })
  till = new LanTill(shop)
  await till.install()
  await untilCurrent([database])
  const state = await stateOf(database)
  primary = till.servers.find(({ name }) => name === state.primary)!
  standby = till.servers.find(({ name }) => name !== state.primary)!
  const resources = { requests: { storage: '32Mi' } }
  await shop.create(claim('notes', { resources }), diaryPod('notes', 'notes', 'Always', primary))
  await shop.create(claim('job', { resources }), diaryPod('job', 'job', 'Never', primary))
  await untilCurrent([database, 'job', 'notes'])
  for (const pod of ['notes', 'job']) await untilDiary(pod, 'start')
  upgrade = new UpgradeScene(shop.cluster)
  await upgrade.trust()
  next = await upgrade.release('next')
}, 3600_000)

afterAll(() => till?.close(), 120_000)

function phase(title: string, play: () => Promise<void>): void {
  test(title, async () => {
    if (!isIntact) throw new Error('an earlier phase has failed')
    isIntact = false
    await whileSelling(till, play)
    expect(till.servers.map(({ reboots }) => reboots)).toEqual([0, 0])
    isIntact = true
  })
}

phase('the upgrade restarts no pod, and leaves the mirrors on DRBD', async () => {
  await upgrade.start(next, '--canary', standby.name, '--health-timeout', '10m')
  await upgrade.until('Upgraded')
  await untilCurrent([database, 'job', 'notes'])
  expect(await restarts()).toEqual({ 'db-0': 0, job: 0, notes: 0 })
})

phase('a mirror that loses its connection moves at once, and prevents a rollback', async () => {
  const record = await primary.machine.output(`grep -h '"name":"notes"' ${images}/*/record.json`)
  const { port } = JSON.parse(record).notes.mirror.endpoints
  const chain = `type filter hook input priority 0; tcp dport ${port} drop; tcp sport ${port} drop`
  await primary.machine.output(`nft 'table inet test { chain input { ${chain}; }; }'`)
  await untilDiary('notes', 'start stop start')
  await untilCurrent([database, 'job'])
  await upgrade.first.ask('upgrade', 'rollback')
  expect((await upgrade.until('Failed')).message).toEndWith('cannot open the new mirrors of retail/notes')
  await upgrade.start(next)
  await upgrade.until('Upgraded')
})

phase('the confirmation restarts the database once, but no pod that would fail', async () => {
  await upgrade.first.ask('upgrade', 'confirm')
  await untilCurrent(['job'])
  await shop.until('the database has restarted', async () => (await restarts())['db-0'] === 1)
})

phase('after a power cut, both kinds of mirror fail over, and nothing of DRBD is left', async () => {
  expect(await restarts()).toEqual({ 'db-0': 1, job: 0, notes: 1 })
  await shop.untilPaired('cluster')
  await primary.powerOff()
  await shop.until('the database has moved', async () => (await stateOf(database)).primary === standby.name)
  await shop.kubectl(shop.office, 'delete', 'pod', 'job', 'notes', '--force', '--ignore-not-found')
  await shop.create(diaryPod('reader', 'job', 'Never', standby))
  await untilDiary('reader', 'start start')
  await primary.start()
  await untilCurrent([])
  for (const { machine } of till.servers) {
    const files = `ls /var/lib/skein/worker; ls ${images}/*; cat /proc/drbd /sys/module/drbd/parameters/usermode_helper`
    const { stdout } = await machine.run(`${files}; nft list tables`)
    expect(stdout).not.toMatch(/drbd-utils|mirror-metadata| cs:|true|skein-mirrors/)
  }
  // Neither server has set an image aside as diverged.
  for (const { machine } of till.servers) expect(await machine.output(`ls ${images} | wc -l`)).toBe('3')
})

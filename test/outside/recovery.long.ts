/**
 * PostgreSQL goes through the procedures of docs/tasks/disaster-recovery.md, one after the other, with S3 as the destination in the cluster's
 * settings. After each, it must pass its checks and have exactly the orders that the page promises.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout } from 'bun:test'
import { renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { output } from '../lab/command.ts'
import { folderClaim } from '../lab/script-pod.ts'
import { storageClass, volumesOf } from '../storage/copied-volumes.ts'
import {
  addServer,
  admin,
  apply,
  bucket,
  closeScene,
  copyIsCurrent,
  database,
  eventually,
  expectOrders,
  expectRescued,
  inPod,
  kubectl,
  openScene,
  outside,
  procedure,
  recoveryKey,
  restoreCluster,
  sell,
  servers,
  skein,
  snapshotFollows,
  warns,
  workOn,
} from './recovery-scene.ts'

setDefaultTimeout(900_000)
beforeAll(openScene)
afterAll(closeScene)

procedure('kubectl sets the destination, and the database is backed up', async () => {
  const secret = 'create secret generic skein-backup-s3 --type skein.local/backup-destination --from-env-file'
  await kubectl(`-n kube-system ${secret} ${outside.write('credentials', bucket.credentials)}`)
  const data = { destinations: `${bucket.url} secret=skein-backup-s3`, keep: '10', volumes: 'true' }
  await apply({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'skein-backup', namespace: 'kube-system' },
    data,
  })
  const asEdge = '--as system:node:till --as-group system:nodes --as-group skein:edge-nodes'
  await expect(kubectl(`auth can-i get secret/skein-backup-s3 -n kube-system ${asEdge}`)).rejects.toThrow()
  await kubectl('cordon s1')
  const till = await addServer('till')
  await till.start(['--join', await admin.token('--edge')])
  await till.ready()
  await apply(folderClaim('db'), database('db'))
  await eventually('PostgreSQL runs', () => inPod('pg_isready'))
  await inPod(`pgbench -iq 2>/dev/null; psql -qc 'create table orders(id serial primary key, name text)'`)
  await sell()
  expect(await skein('volumes backup')).toContain(bucket.url)
  await expectOrders()
})

procedure("an edge node's deleted PVC returns with the orders since the backup", async () => {
  await sell()
  await kubectl('delete statefulset/db pvc/db')
  await eventually('the PV is gone', async () => expect(await kubectl('get pv -o name')).toBe(''))
  await skein('undo --last --yes')
  await expectOrders()
})

async function replaceWithBackup(): Promise<void> {
  await kubectl('scale statefulset db --replicas 0')
  await skein('volumes restore default/db --replace')
  await kubectl('scale statefulset db --replicas 1')
  await expectOrders()
}

procedure('an edge node gets an earlier state back, and keeps the present one in its trash', async () => {
  await skein('volumes backup')
  await sell('lost')
  await replaceWithBackup()
  await skein('volumes undelete default/db --node till --pvc default/replaced')
  await expectRescued('replaced', 'lost')
})

procedure("a dead edge node's volume returns from the backup", async () => {
  await sell()
  await skein('volumes backup')
  await sell('lost')
  await servers.till!.powerOff()
  await skein('node remove till --drain --force --timeout 1s')
  await (await addServer('s2')).up(['--join', await admin.token()])
  await eventually('the volume is restored', () => skein('volumes restore --lost --node s2'))
  await expectOrders()
})

procedure('a node that has lost its log keeps its volume', async () => {
  await sell()
  const { s2 } = servers
  await s2!.powerOff()
  for (const folder of ['operations', 'view']) rmSync(join(s2!.dataDirectory, folder), { recursive: true })
  await s2!.up()
  await expectOrders()
})

procedure('a server that replaces a dead one under its name restores its volume automatically', async () => {
  await skein('volumes backup')
  await sell('lost')
  const s2 = servers.s2!
  await s2.powerOff()
  await s2.uninstall('--state')
  rmSync(join(s2.dataDirectory, 'worker/storage'), { recursive: true })
  await eventually('s2 is missed', async () => expect(await skein('node list')).not.toMatch(/s2.*linked/))
  await s2.up(['--join', await admin.token(), '--replace'])
  await expectOrders()
})

procedure("a dead server's local volume returns from the backup", async () => {
  await skein('volumes backup')
  await sell('lost')
  await servers.s2!.powerOff()
  await (await addServer('s3')).up(['--join', await admin.token()])
  await skein('backup save', outside.path('before-move'))
  await skein('node remove s2 --drain --force --timeout 1s')
  await eventually('the volume is restored', () => skein('volumes restore --lost --node s3'))
  await expectOrders()
})

procedure('a snapshot from before that move keeps the orders in the moved folder', async () => {
  await sell()
  await admin.powerOff()
  await admin.uninstall('--state')
  await restoreCluster(admin, outside.path('before-move'))
  await eventually('s3 is admitted', () => skein('node admit s3', ...recoveryKey))
  await skein('node remove s2 --drain --force --timeout 1s')
  await eventually('the PV points at the folder', () => skein('volumes promote default/db --to s3 --yes'))
  await expectOrders()
})

procedure('the survivor of a lost quorum goes on with the newest orders', async () => {
  await sell()
  await servers.s1!.powerOff()
  workOn(servers.s3!)
  await eventually('the recovery is accepted', () => skein('recover --from-this-node --cluster-name skein'))
  await admin.end('SIGTERM')
  const stoppedMs = Date.now()
  await admin.up()
  await skein('node remove s1 --drain --force --timeout 1s')
  await expectOrders()
  await snapshotFollows(stoppedMs)
})

procedure('after the loss of all servers, the bucket and the recovery key suffice', async () => {
  await skein('volumes backup')
  await sell('lost')
  await admin.powerOff()
  await restoreCluster(await addServer('s4'))
  const awaited: { name: string }[] = JSON.parse(await skein('node list --awaited --output json'))
  for (const { name } of awaited) await skein(`node remove ${name} --drain --force --timeout 1s`)
  await skein('volumes restore --lost --node s4')
  await expectOrders()
  await skein('backup verify')
  expect(await Bun.file(join(admin.directory, 'agent.log')).text()).not.toContain('hush')
})

let convertedMs: number

procedure('a snapshot from before a conversion and a new PVC loses neither', async () => {
  await (await addServer('s5')).up(['--join', await admin.token()])
  await apply(storageClass('fast', { mode: 'copied', every: '5s' }))
  await skein('backup save', outside.path('earlier'))
  await skein('volumes convert default/db --class fast')
  await expectOrders()
  await sell()
  await skein('volumes backup')
  await skein('volumes restore default/db --to later --class local-path')
  const folder = await kubectl('get pvc later -o jsonpath={.spec.volumeName}')
  await admin.powerOff()
  await admin.uninstall('--state')
  await restoreCluster(admin, outside.path('earlier'))

  await admin.kubectl(['create', '-f', '-'], { stdin: await skein('volumes manifest --pvc default/later', folder) })
  await expectRescued('later')
  await skein('volumes convert default/db --class fast')
  convertedMs = Date.now()
  // No restored object says that s5 has a copy.
  await warns(admin, 'waiting for the copy on s5')
  await eventually('s5 is admitted', () => skein('node admit s5', ...recoveryKey))
  await expectOrders()
})

procedure('the restored cluster waits for the copy, which is newer than the backup', async () => {
  await skein('volumes backup')
  await sell()
  await copyIsCurrent()
  await snapshotFollows(convertedMs)
  await servers.s4!.powerOff()

  await restoreCluster(await addServer('s6'))
  await eventually('s5 is admitted', () => skein('node admit s5', ...recoveryKey))
  await eventually('s5 rejoins', async () => expect(await admin.nodeNames()).toContain('s5'))
  await eventually('the copy is promoted', () => skein('volumes promote default/db --yes'))
  await skein('node remove s4 --drain --force --timeout 1s')
  await expectOrders()
})

procedure('a primary that starts from a VM snapshot waits until its newer copy is promoted', async () => {
  const [s5, image] = [servers.s5!, join(servers.s5!.directory, 'vm-snapshot')]
  await s5.powerOff()
  await output(['cp', '-a', '--sparse=always', s5.dataDirectory, image])
  await s5.up()
  await expectOrders()
  await sell()
  await copyIsCurrent()
  await s5.powerOff()
  for (const path of [s5.dataDirectory, join(image, 'operations'), join(image, 'view')])
    rmSync(path, { recursive: true })
  renameSync(image, s5.dataDirectory)
  await s5.up()
  await warns(s5, 'promote default/db --to s6')
  await expect(inPod('true')).rejects.toThrow()
  await skein('volumes promote default/db --to s6 --yes')
  await expectOrders()
})

procedure('the orders that a failover left behind are in the diverged version', async () => {
  const diverged = async (): Promise<string[]> =>
    JSON.parse(await skein('volumes describe default/db --output json')).diverged.map(
      ({ snapshot }: { snapshot: string }) => snapshot,
    )
  const { name } = (await volumesOf(admin))[0]!.metadata!
  await kubectl(`patch volumes.skein.local ${name} --type=merge -p {"spec":{"policy":{"everySeconds":3600}}}`)
  await kubectl('cordon s6')
  await kubectl('delete pod db-0')
  await expectOrders()
  await kubectl('uncordon s6')
  for (const earlier of await diverged()) await skein('volumes purge default/db --diverged', earlier)
  await sell('lost')
  await servers.s5!.powerOff()
  await eventually('the copy is promoted', () => skein('volumes promote default/db --yes'))
  await servers.s5!.up()
  await expectOrders()
  await warns(servers.s5!, 'volume-diverged')
  await skein('volumes clone default/db --to diverged --diverged', ...(await diverged()))
  await expectRescued('diverged', 'lost')
})

procedure('the next backup repairs a repository that has lost its data', async () => {
  const s3 = (path: string, ...more: string[]) =>
    outside.curl(
      '-f',
      '--aws-sigv4',
      'aws:amz:us-east-1:s3',
      '-u',
      'shop:hush-s3',
      `http://${outside.address}:8333/backups${path}`,
      ...more,
    )
  await skein('volumes backup')
  for (const [, pack] of (await s3('')).stdout.matchAll(/<Key>([^<]*\/db\/[^<]*\/data\/[^<]*)/g))
    await s3(`/${pack}`, '-X', 'DELETE')
  await expect(skein('backup verify')).rejects.toThrow()
  await warns(admin, 'volume-backup-damaged')
  await skein('volumes backup')
  await sell('lost')
  await replaceWithBackup()
})

procedure('after a theft, a new recovery key and a new destination suffice', async () => {
  const [url, key] = ['s3://backups/other', ['--recovery-key-file', outside.path('new-key')]]
  await servers.s5!.powerOff()
  await skein('keys rotate --stolen s5 --since 1s --force --retire-after 0s', ...key)
  await admin.writeKubeconfig()
  await expectOrders()
  await sell()
  await skein(`backup add-destination ${url} --credentials`, outside.path('credentials'))
  await skein('backup remove-destination', bucket.url)
  await skein('backup take')
  await skein('volumes backup')
  await admin.powerOff()
  await restoreCluster(await addServer('s7'), url, key)
  await skein('node remove s6 --drain --force --timeout 1s')
  await skein('volumes restore --lost --node s7')
  await expectOrders()
})

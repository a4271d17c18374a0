/** An edge node in this process, with real restic. test/cluster/edge.test.ts has one behind NAT. */
import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { until } from '../../../../../test/lab/until.ts'
import { holderAnnotation } from '../shared/volume.ts'
import { askSession, edgeJob, hasFolderCall, type SessionRequest } from './edge/peer-rpc.ts'
import { listBackupsCall, restoreCall, verifyCall, volumeScheduleCall } from './model/rpc.ts'
import { resticPassword } from './store/passwords.ts'
import { backupLab } from './test/backup-lab.ts'

setDefaultTimeout(300_000)
const lab = await backupLab()
afterAll(() => lab.close())
const { s1, s2, edge } = lab
const [claim, folder] = ['shop/till', await lab.addVolume('till', 's4')]
const word = join(folder, 'word')
const volume = async () => (await lab.client.resource(persistentvolumes).list()).items[0]!.metadata!

test("a snapshot is followed by the backup of an edge node's volume, which is not lost", async () => {
  writeFileSync(word, 'monday')
  lab.snapshots.status = { everyMs: 86_400_000, newest: { taken: new Date().toISOString() } } as never
  expect((await s2.admin.call(volumeScheduleCall, { enabled: 'true' }))!.problems).toEqual([])
  await until('the backup', async () => (await volume()).annotations![holderAnnotation] === 's4', 200_000)
  expect((await s2.admin.call(listBackupsCall, { claim }))!.backups).toMatchObject([{ origin: { node: 's4' } }])
  expect([await s1.warnings(), await s1.run(restoreCall, {})]).toEqual([[], []])
  expect(lab.stored(claim, 'keys')).toHaveLength(1)
})

test('a restore goes to the edge node, unless another node is named', async () => {
  expect(await s2.run(restoreCall, { claim, to: 'there' })).toMatchObject([{ node: 's4' }])
  expect(await s1.run(restoreCall, { claim, to: 'here', node: 's2' })).toMatchObject([{ node: 's2' }])
  expect((await s1.run(restoreCall, { claim, to: 'old', node: 's3' }))[0]!.problem).toContain('still starting')
  expect(await s1.run(restoreCall, { claim, to: 'x', node: 's9' }).catch(String)).toContain('not a member')
  for (const [name, node] of Object.entries({ there: 's4', here: 's2' })) {
    expect(await lab.folderOf(name)).toStartWith(join(lab.root, node))
    expect(readFileSync(join(await lab.folderOf(name), 'word'), 'utf8')).toBe('monday')
  }
  writeFileSync(word, 'tuesday')
  expect((await s1.run(restoreCall, { claim }))[0]!.problem).toContain('not lost')
  const { trashed } = (await s1.run(restoreCall, { claim, replaces: true }))[0]!
  const kept = join(edge.trash.directory, '.trash', trashed!, 'data/word')
  expect([word, kept].map((path) => readFileSync(path, 'utf8'))).toEqual(['monday', 'tuesday'])
})

test('a new server of the same name gets the volume back automatically', async () => {
  rmSync(folder, { recursive: true })
  const { items } = await lab.client.resource(persistentvolumes).list()
  const { name = '' } = items.find(({ spec }) => spec?.local?.path === folder)!.metadata!
  const metadata = { annotations: { [holderAnnotation]: 'the key of the stolen server' } }
  await lab.client.resource(persistentvolumes).patch(name, { metadata }, { type: 'merge' })
  await until('the restore', () => existsSync(word), 200_000)
  expect(readFileSync(word, 'utf8')).toBe('monday')
})

test("an edge node's uploads end at a limit that follows from the PV's capacity", async () => {
  const abandoned = lab.stored(claim, 'data')[0]!.replace(/.{8}$/, '00000000')
  writeFileSync(abandoned, '')
  truncateSync(abandoned, 9 * 2 ** 30 - 1e6)
  writeFileSync(join(folder, 'large'), randomBytes(2e6))
  expect(await lab.backUp(claim).catch(String)).toContain(`kubectl edit pv ${basename(folder)}`)
  expect(lab.stored(claim, 'data').filter((pack) => Bun.file(pack).size > 1e6)).toEqual([abandoned])
  const spec = { capacity: { storage: '2Gi' } }
  await lab.client.resource(persistentvolumes).patch(basename(folder), { spec }, { type: 'merge' })
  await lab.backUp(claim)
  rmSync(abandoned, { force: true })
})

test('a job gives its node one repository, without the password of the others and without the right to delete', async () => {
  // s3 serves nothing, so this test can take the edge node's part there.
  lab.membership.members.splice(2, 1)
  const tunnels = lab.tunnelsOf(2)
  hasFolderCall.serve(tunnels, async () => true)
  await lab.addVolume('other', 's3')
  const answers: Record<string, string> = {}
  let job = { session: '', password: '' }
  const ask = (request: SessionRequest, from = tunnels) =>
    askSession(from, { peer: 's1', session: job.session }, request).then(String, String)
  edgeJob.serve(tunnels, async function* (request) {
    job = request
    const [foreign, ownKey] = [lab.stored(claim, 'snapshots')[0]!, lab.stored('shop/other', 'keys')[0]!]
    answers.snapshots = await ask({ action: 'list', name: 'snapshots' })
    answers.outside = await ask({ action: 'read', name: `../../${foreign.split('/shop/')[1]}` })
    answers.storedKey = await ask({ action: 'size', name: `keys/${basename(ownKey)}` })
    answers.removal = await ask({ action: 'remove', name: 'config' })
    answers.otherNode = await ask({ action: 'list', name: 'keys' }, edge.tunnels)
    yield { error: { message: 'done' } }
  })
  await expect(lab.backUp('shop/other')).rejects.toThrow('done')
  expect(answers).toEqual({
    snapshots: '[]',
    outside: expect.stringContaining('not the name of a file'),
    storedKey: 'null',
    removal: expect.stringContaining('append-only'),
    otherNode: expect.stringContaining('no backup or restore'),
  })
  expect(await ask({ action: 'list', name: 'keys' })).toContain('no backup or restore')
  expect(JSON.stringify(job)).not.toContain(resticPassword(lab.liveKeyring.current, undefined))
  expect((await s1.items(verifyCall, { claim })).findLast(({ verdict }) => verdict)?.verdict).toMatchObject({
    claim,
    incomplete: 0,
  })
})

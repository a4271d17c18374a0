/** One node uploads a snapshot to real SFTP and S3 servers, and a fresh one restores it. More is in snapshots.long.ts. */
import { afterEach, expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import { OutsideHost } from './outside-host.ts'
import { serveS3 } from './s3-server.ts'
import { serveSftp } from './sftp-server.ts'

const equipment = { images: [], flags: ['--dht', 'none'] }
let lab: Lab | undefined
let outside: OutsideHost | undefined

afterEach(async () => {
  await outside?.close()
  await lab?.close()
})

test.each([
  ['SFTP', "the cluster's settings", serveSftp, ['openssh-client', 'libwrap0']],
  ['S3', 'a flag', serveS3, []],
])(
  'a snapshot is uploaded by %s as set in %s, and a fresh server restores the cluster from there',
  async (_, source, serve, packages) => {
    lab = await Lab.forTest('snap')
    outside = await OutsideHost.open(lab, packages)
    const { url, credentials } = await serve(outside)
    const recoveryKey = ['--recovery-key-file', outside.path('recovery-key')]
    const access = ['--snapshots-credentials', outside.write('credentials', credentials)]

    const lost = await lab.publicServer('s1', 1, equipment)
    const isFlag = source === 'a flag'
    await lost.up(isFlag ? ['--snapshots', url, ...access] : [])
    const add = ['backup', 'add-destination', url, '--credentials', outside.path('credentials')]
    const written = ['--recovery-key-file', join(lost.dataDirectory, 'identity/recovery-key')]
    expect(await messageOf(lost.ask(...add, ...written))).toContain('the recovery key is still in')
    outside.write('recovery-key', await lost.takeRecoveryKey())
    if (!isFlag) expect(await lost.ask(...add, ...recoveryKey)).toContain('volumes are backed up too')
    await lost.kubectl(['create', 'configmap', 'last', '--from-literal=word=kept'])
    const taken = JSON.parse(await lost.ask('backup', 'take', '--output', 'json'))
    expect(taken.problems).toEqual([])
    expect(taken.snapshots[0]).toMatchObject({ nodes: ['s1'], destinations: [url] })
    expect(readFileSync(join(lost.directory, 'agent.log'), 'utf8')).not.toContain('hush')
    await lost.remove()

    const fresh = await lab.publicServer('s2', 2, equipment)
    if (!isFlag) {
      const undecided = fresh.ask('backup', 'restore', url, '--name', 's2', ...recoveryKey, ...access)
      expect(await messageOf(undecided)).toContain('add --take-over if it replaces the old cluster, or --practice')
    }
    await fresh.ask('backup', 'restore', url, '--name', 's2', '--practice', ...recoveryKey, ...access)
    await fresh.up()
    expect(await fresh.kubectl(['get', 'configmap', 'last', '-o', 'jsonpath={.data.word}'])).toBe('kept')
    const health = await fresh.skein(['health', '--data-dir', fresh.dataDirectory])
    expect(health.stdout).toContain(`the recovery key is still in ${outside.path('recovery-key')} on s2`)
    const practised = JSON.parse(await fresh.ask('backup', 'take', '--output', 'json'))
    expect(practised.snapshots[0].destinations).toEqual([])
    expect(await fresh.ask('backup', 'list', url, ...access)).not.toContain(practised.snapshots[0].name)
    if (!isFlag) expect(await fresh.ask('backup', 'settings')).toContain(`${url} secret=skein-backup-`)
  },
  600_000,
)

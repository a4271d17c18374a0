/** One node uploads a snapshot to real SFTP and S3 servers, and a fresh one restores it. More is in snapshots.long.ts. */
import { afterEach, expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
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
  ['SFTP', serveSftp, ['openssh-client', 'libwrap0']],
  ['S3', serveS3, []],
])(
  'a snapshot is uploaded by %s, and a fresh server restores the cluster from there',
  async (_, serve, packages) => {
    lab = await Lab.forTest('snap')
    outside = await OutsideHost.open(lab, packages)
    const { url, credentials } = await serve(outside)
    const recoveryKey = ['--recovery-key-file', outside.path('recovery-key')]
    const access = ['--snapshots-credentials', outside.write('credentials', credentials)]

    const lost = await lab.publicServer('s1', 1, equipment)
    await lost.start([...recoveryKey, '--snapshots', url, ...access])
    await lost.ready()
    await lost.writeKubeconfig()
    await lost.kubectl(['create', 'configmap', 'last', '--from-literal=word=kept'])
    const taken = JSON.parse(await lost.ask('snapshot', 'take', '--output', 'json'))
    expect(taken.problems).toEqual([])
    expect(taken.snapshots[0]).toMatchObject({ nodes: ['s1'], destinations: [url] })
    expect(readFileSync(join(lost.directory, 'agent.log'), 'utf8')).not.toContain('hush')
    await lost.remove()

    const fresh = await lab.publicServer('s2', 2, equipment)
    await fresh.ask('snapshot', 'restore', url, '--name', 's2', ...recoveryKey, ...access)
    await fresh.up()
    expect(await fresh.kubectl(['get', 'configmap', 'last', '-o', 'jsonpath={.data.word}'])).toBe('kept')
  },
  600_000,
)

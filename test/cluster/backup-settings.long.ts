/** The backup settings of a cluster in which one server still runs the last release. */
import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { until } from '../lab/until.ts'

test('both releases follow the same settings, also after a change or a removal', async () => {
  const executable = await releaseExecutable()
  const lab = await Lab.forTest('bkmix')
  try {
    const equipment = { images: [], flags: ['--dht', 'none'] }
    const old = await lab.publicServer('old', 1, { ...equipment, executable })
    const current = await lab.publicServer('new', 2, equipment)
    const bothSay = async (text: string): Promise<void> => {
      for (const server of [old, current])
        await until(
          `${server.name}: ${text}`,
          async () => (await server.ask('backup', 'schedule')).includes(text),
          120_000,
        )
    }
    const patch = (name: string, data: object): string[] => [
      '-n',
      'kube-system',
      'patch',
      'configmap',
      name,
      '-p',
      JSON.stringify({ data }),
    ]
    await old.up()
    await old.ask('backup', 'schedule', '--every', '6h', '--keep', '30', '--no-volumes')
    await current.up(['--join', await old.token()])
    await bothSay('every 6h; the newest 30 are kept\nvolumes are not backed up')

    await current.ask('backup', 'schedule', '--keep', '40')
    await bothSay('every 6h; the newest 40 are kept')
    await old.ask('backup', 'schedule', '--every', '8h')
    await bothSay('every 8h; the newest 40 are kept')
    await current.kubectl(patch('skein-backup', { keep: null }))
    await bothSay('every 8h; the newest 7 are kept')

    await expect(current.kubectl(patch('skein-snapshots', { keep: '50' }))).rejects.toThrow('skein-backup')
    await old.kubectl(patch('skein-snapshots', { keep: '50' }))
    await bothSay('every 8h; the newest 50 are kept')
  } finally {
    await lab.close()
  }
}, 1_800_000)

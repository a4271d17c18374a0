import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { removedReason } from '../../agent/framework/command/no-node.ts'
import { permanentFailure } from '../../agent/host/systemd/unit.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

/** Of two nodes one votes: it may be removed like the other. */
describe('the only voter of two', () => {
  let lab: Lab
  let first: Server
  let second: Server

  beforeAll(async () => {
    lab = await Lab.forTest('removed')
    first = await lab.publicServer('s1', 1, { images: [] })
    second = await lab.publicServer('s2', 2, { images: [] })
    await first.start()
    await first.ready()
    const token = await first.token()
    await first.end('SIGTERM')
    await second.start(['--join', token])
    await until('the status says why it waits', async () =>
      JSON.stringify((await second.status()) ?? {}).includes('cannot join yet: '),
    )
    await first.start()
    await second.ready()
    await second.writeKubeconfig()
  }, 300_000)

  afterAll(async () => {
    await lab.close()
  }, 300_000)

  test('health lists the risks that are not accepted', async () => {
    await until('a risk is accepted', () =>
      second.ask('status', '--acknowledge', 'no-heartbeat').then(
        () => true,
        () => false,
      ),
    )
    await until('health counts that risk, and lists another', async () => {
      const { stdout } = await second.skein(['health', '--data-dir', second.dataDirectory])
      return stdout.includes('1 accepted risk') && stdout.includes('[no-alert-destination]')
    })
  }, 300_000)

  test('a removal that cannot be written is refused, and nothing is changed', async () => {
    await first.end('SIGKILL')
    await until('the link is lost', async () => (await second.ask('node', 'list')).includes('away'))
    const health = await second.skein(['health', '--data-dir', second.dataDirectory])
    expect(health.stdout).toMatch(/CRITICAL: .*\[node-.*\n( +- .*\n)* +- .*until quorum is restored/)
    expect(health.stdout).toContain('Unknown: s2 has no quorum')
    expect([health.exitCode, health.stdout.match(/\[(node-|quorum-|no-leader)/g)]).toEqual([1, ['[node-']])
    const refused = second.ask('node', 'remove', 's1')
    await expect(refused).rejects.toThrow('nothing was changed: only 0 of 1 voters are reachable')
    expect(await second.nodeNames()).toEqual(['s1', 's2'])
    await first.start()
    await first.ready()
    await until('linked again', async () => (await second.ask('node', 'list')).includes('linked'))
    expect(await second.ask('node', 'list')).toMatch(/^NAME +STATE +KEY +JOINED +ADDRESSES\n/)
    expect(await second.ask('node', 'list', '--output', 'json')).toMatch(/"voter": true,\s+"version": "\d/)
  }, 300_000)

  test('hands its vote over and ends; the other takes writes', async () => {
    const deletion = second.kubectl(['delete', 'node', 's1', '--dry-run=server', '--warnings-as-errors'])
    await expect(deletion).rejects.toThrow('skein node remove s1 --drain')
    await second.ask('node', 'remove', 's1', '--drain')
    const [exitCode, said] = [await first.ended(), await first.logTail()]
    expect(exitCode, said).toBe(permanentFailure)
    expect(said).toContain(removedReason)
    await second.kubectl(['create', 'configmap', 'written'])
    expect((await second.status())?.quorum?.voters).toEqual(['s2'])
    expect(await second.kubectl(['get', 'nodes', '-o', 'name'])).not.toContain('s1')
  }, 300_000)

  test('starts no more, and says why', async () => {
    await first.start()
    expect(await first.ended()).toBe(permanentFailure)
  }, 300_000)
})

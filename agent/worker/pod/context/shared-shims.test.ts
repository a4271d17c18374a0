import { expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { events, pods } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { until } from '../../../../test/lab/until.ts'
import { connectRuntime } from '../../runtime/connection.ts'
import { OrphanedShims, shimsOf } from '../../runtime/orphaned-shims.ts'
import { testOnNode } from '../../test/namespace.ts'
import { stateDirectoryOf } from '../../test/node.ts'
import { isReady, shell, statusOf } from '../../test/pod.ts'

const containers = [shell('trap exit TERM; sleep 86400 & wait')]
const statFields = (pid: number): string[] => readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')

testOnNode('shared shims', import.meta.path, { images: ['busybox'] }, (node) => {
  const state = stateDirectoryOf(node.directory)
  const crashed: string[] = []
  const socketPath = join(state, 'containerd.sock')
  const read = (name: string, namespace = 'default') => node.client.resource(pods, namespace).get(name)

  async function start(name: string, namespace = 'default', { metadata, spec }: Partial<Pod> = {}): Promise<number> {
    const pod = { metadata: { name, ...metadata }, spec: { nodeName: 'worker-1', ...spec, containers } }
    await node.client.resource(pods, namespace).create(pod)
    await until(`${name} is ready`, async () => Boolean(isReady(await read(name, namespace))))
    return shimOf(name, namespace)
  }

  async function pidOf(name: string, namespace?: string): Promise<number> {
    const id = statusOf(await read(name, namespace))!.containerID!.replace('containerd://', '')
    return Number(readFileSync(join(state, 'containerd/io.containerd.runtime.v2.task/k8s.io', id, 'init.pid'), 'utf8'))
  }

  const shimOf = async (name: string, namespace?: string) => Number(statFields(await pidOf(name, namespace))[1])

  test('replacing the only pod of a shim never fails', async () => {
    await start('replaced-0')
    for (let round = 1; round <= 4; round++)
      await Promise.all([node.remove(`replaced-${round - 1}`), start(`replaced-${round}`)])
    await node.remove('replaced-4')
    await until('the shim exits', () => shimsOf(socketPath).size === 0)
    const { items } = await node.client.resource(events, 'default').list()
    expect(items.filter(({ type }) => type === 'Warning')).toEqual([])
  })

  test('only the stateless pods of one namespace share a shim', async () => {
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db' }]
    const first = await start('first')
    const [second, ...others] = await Promise.all([
      start('second'),
      start('other', 'kube-system'),
      start('db-0', 'default', { metadata: { ownerReferences } }),
      start('files', 'default', { spec: { containers, volumes: [{ name: 'files', hostPath: { path: '/tmp' } }] } }),
    ])
    expect(second).toBe(first)
    expect(new Set([first, ...others]).size).toBe(4)
  })

  test('a shim outlives its first pod, a restart of containerd and the check for orphans', async () => {
    const pid = await pidOf('second')
    await node.remove('first')
    await until('the first sandbox is removed', () => node.worker.status().pods === 4)
    await node.worker.terminateRuntime()
    await node.startWorker({ containerCrashed: (pod) => crashed.push(pod.metadata!.name!) })
    const connection = connectRuntime(socketPath)
    const orphans = new OrphanedShims(connection, node.log)
    await orphans.check()
    await orphans.check()
    connection.close()
    expect(await node.inside(await read('second'), 'echo alive')).toBe('alive')
    expect(await pidOf('second')).toBe(pid)
  })

  test('a stalled shim delays no other pod, and its death restarts only its own pods', async () => {
    const [shim, sameShim] = [await start('third'), await start('fourth')]
    expect(sameShim).toBe(shim)
    const survivors = () => Promise.all([pidOf('db-0'), pidOf('other', 'kube-system'), pidOf('fifth')])
    const lost = [await pidOf('third'), await pidOf('fourth')]
    process.kill(shim, 'SIGSTOP')
    try {
      expect(await start('fifth')).not.toBe(shim)
      await node.remove('files')
      expect(await node.inside(await read('db-0'), 'echo alive')).toBe('alive')
      const summary = await new Response(await node.worker.podStreams.nodePage('', 'stats/summary')).text()
      // The stalled shim's own pods may be listed too, if containerd responds at the call's deadline.
      expect(summary).toContain('"db-0"')
    } finally {
      process.kill(shim, 'SIGKILL')
    }
    const before = await survivors()
    for (const name of ['third', 'fourth'])
      await node.podWhen(name, (pod) => statusOf(pod)?.restartCount === 1 && isReady(pod))
    expect(await survivors()).toEqual(before)
    expect(crashed.filter((name) => name !== 'files')).toEqual([])
    const isRunning = (pid: number) => Bun.spawnSync(['grep', '-q', '^State:.[^Z]', `/proc/${pid}/status`]).success
    expect(lost.filter(isRunning)).toEqual([])
    await node.client.resource(pods, 'kube-system').delete('other', { gracePeriodSeconds: 0 })
  })
})

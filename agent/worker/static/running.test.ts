import { expect, test } from 'bun:test'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pods } from '../../../api/schema/generated/resources.ts'
import type { Pod, PodSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { type UsageReport, usageEndpoint } from '../../../api/server/pod/pod-streams.ts'
import { until } from '../../../test/lab/until.ts'
import { linesOf } from '../../../test/lab/warning-lines.ts'
import { testOnNode } from '../test/namespace.ts'
import type { TestNode } from '../test/node.ts'
import { forever, isReady, shell, statusOf } from '../test/pod.ts'

const title = 'pods of the node’s own folder'
const fileOf = (node: TestNode) => join(node.directory, 'manifests/web.json')

function write(node: TestNode, script: string, spec: Partial<PodSpec> = {}): void {
  mkdirSync(join(node.directory, 'manifests'), { recursive: true })
  const whole = { terminationGracePeriodSeconds: 20, containers: [shell(script)], ...spec }
  writeFileSync(fileOf(node), JSON.stringify({ metadata: { name: 'web' }, spec: whole }))
}

const says = (text: string) => `echo ${text}; ${forever}`
const containerOf = (pod: Pod) => statusOf(pod)!.containerID!

testOnNode(title, import.meta.path, { images: ['busybox'] }, (node) => {
  let first: Pod

  test('run, are shown by a mirror, and reached by its name', async () => {
    write(node, says('first'))
    first = await node.podWhen('web-worker-1', isReady)
    const { annotations, ownerReferences, uid } = first.metadata!
    const hash = annotations!['kubernetes.io/config.hash']!
    expect(annotations).toMatchObject({ 'kubernetes.io/config.source': 'file', 'kubernetes.io/config.mirror': hash })
    expect(ownerReferences).toMatchObject([{ kind: 'Node', name: 'worker-1', controller: true }])
    expect(uid).not.toBe(hash)
    expect(await node.logs(first, 'main')).toBe('first\n')
    expect(await node.inside(first, 'hostname')).toBe('web-worker-1')
  })

  test('outlive the deletion of their mirror, which is made anew', async () => {
    await node.client.resource(pods, 'default').delete('web-worker-1')
    const again = await node.podWhen('web-worker-1', (pod) => pod.metadata!.uid !== first.metadata!.uid && isReady(pod))
    expect(containerOf(again)).toBe(containerOf(first))
    expect(await node.logs(again, 'main')).toBe('first\n')
    await until('its use is told by the name of the mirror', async () => {
      const page = await node.worker.podStreams.nodePage('', usageEndpoint)
      const { pods: measured } = (await new Response(page).json()) as UsageReport
      return measured.some(({ uid }) => uid === again.metadata!.uid)
    })
  })

  test('outlive the agent, and a file that is not understood', async () => {
    await node.worker.stop()
    writeFileSync(fileOf(node), '{"metadata":')
    await node.startWorker()
    expect(linesOf(node.worker.warnings)).toEqual([expect.stringContaining('web.json is not run: ')])
    write(node, says('first'))
    await until('it is found again', () => node.worker.status().runningContainers === 1)
    expect(linesOf(node.worker.warnings)).toEqual([])
    expect(containerOf(await node.podWhen('web-worker-1', isReady))).toBe(containerOf(first))
  })

  test('are replaced when the file says something else, and the last one ends in order', async () => {
    const volumes = [{ name: 'd', hostPath: { path: join(node.directory, 'words'), type: 'DirectoryOrCreate' } }]
    const last = (text: string) =>
      shell(
        `trap "sleep 2; echo ${text} ends >> /d/words; exit 0" TERM; echo ${text} >> /d/words; while true; do sleep 0.1; done`,
        {
          volumeMounts: [{ name: 'd', mountPath: '/d' }],
        },
      )
    const words = () => Bun.file(join(node.directory, 'words/words')).text()
    for (const text of ['second', 'third']) {
      write(node, '', { volumes, containers: [last(text)] })
      await until(`the ${text} runs`, async () => (await words().catch(() => '')).endsWith(`${text}\n`))
    }
    expect(await words()).toBe('second\nsecond ends\nthird\n')
    rmSync(fileOf(node))
    await node.podGone('web-worker-1')
    expect(await words()).toEndWith('third\nthird ends\n')
    await until('nothing is left', () => node.worker.status().pods === 0)
  })
})

import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { secrets } from '../../api/schema/generated/resources.ts'
import type { PodSpec } from '../../api/schema/generated/types/core-v1.ts'
import { makeImages } from '../../test/fixtures/images/make.ts'
import { until } from '../../test/lab/until.ts'
import { removeWorker } from './remove.ts'
import { testInNamespace } from './test/namespace.ts'
import { createNodeDirectory, removeFiles, TestNode, testWorkerOptions } from './test/node.ts'
import { forever, isReady, shell, statusOf } from './test/pod.ts'

testInNamespace(
  'a node whose data directory lies behind a link keeps what people have in volumes',
  import.meta.path,
  { fetch: () => makeImages(['busybox']) },
  () => {
    const disk = createNodeDirectory()
    const directory = `${disk}-link`
    const people = join(disk, 'people')
    let node: TestNode

    beforeAll(async () => {
      symlinkSync(disk, directory)
      mkdirSync(join(people, 'one/two'), { recursive: true })
      for (const file of ['top', 'one/file', 'one/two/file']) writeFileSync(join(people, file), 'kept')
      node = await TestNode.start({ directory, images: ['busybox'] })
      await node.client
        .resource(secrets, 'default')
        .create({ metadata: { name: 'word' }, stringData: { word: 'hush' } })
    })

    afterAll(async () => {
      await node.destroy()
      removeFiles(disk)
      rmSync(directory, { force: true })
    })

    const files = () => readdirSync(people, { recursive: true }).sort()
    const all = ['one', 'one/file', 'one/two', 'one/two/file', 'top']

    /** Ends once when it is told, and runs on when it is started again. */
    const script = `echo run >> /memory/runs
    if [ "$(wc -l < /memory/runs)" = 1 ]; then until rm /one/end 2> /dev/null; do sleep 0.1; done; exit; fi
    ${forever}`

    const spec: Partial<PodSpec> = {
      volumes: [
        { name: 'people', hostPath: { path: people } },
        { name: 'memory', emptyDir: { medium: 'Memory' } },
        { name: 'secret', secret: { secretName: 'word' } },
      ],
      containers: [
        shell(script, {
          volumeMounts: [
            { name: 'people', mountPath: '/one', subPath: 'one' },
            { name: 'people', mountPath: '/file', subPath: 'one/two/file' },
            { name: 'memory', mountPath: '/memory' },
            { name: 'secret', mountPath: '/secret' },
          ],
        }),
      ],
    }

    test('over a restart of the agent and of a container, and the end of the pod', async () => {
      const pod = await node.createPod('first', spec)
      await node.podWhen('first', isReady)
      expect(await node.inside(pod, 'cat /one/file /file')).toBe('keptkept')
      await node.worker.stop()
      writeFileSync(join(people, 'one/end'), '')
      await until('the container ends', () => !existsSync(join(people, 'one/end')))
      await node.startWorker()
      await node.podWhen('first', (p) => statusOf(p)?.restartCount === 1 && isReady(p))
      expect(await node.inside(pod, 'cat /memory/runs /secret/word')).toBe('run\nrun\nhush')
      const folder = join(disk, 'worker/pods', pod.metadata!.uid!)
      await node.remove('first')
      await until('its folder is gone', () => !existsSync(folder))
      expect(files()).toEqual(all)
      expect(readFileSync('/proc/self/mounts', 'utf8')).not.toContain(pod.metadata!.uid!)
    })

    test('when the node is removed with its pods', async () => {
      const pod = await node.createPod('second', spec)
      await node.podWhen('second', isReady)
      await node.worker.stop()
      await removeWorker(testWorkerOptions(directory, node.payload, node.log))
      expect(readFileSync('/proc/self/mounts', 'utf8')).not.toContain(pod.metadata!.uid!)
      expect(files()).toEqual(all)
      await node.startWorker()
    })
  },
)

import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { cp, mkdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { Client } from '../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../api/local/local-api.ts'
import { namespaces, pods, storageclasses } from '../../api/schema/generated/resources.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import type { MemberLog } from '../../mesh/log/member-log.ts'
import { MemoryNetwork } from '../../mesh/log/test/memory-transport.ts'
import { openVoter, voterIds } from '../../mesh/log/test/three-voters.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { ReplicatedStore } from '../../mesh/store/replicated/replicated.ts'
import { makeImages } from '../../test/fixtures/images/make.ts'
import { linkPayload } from '../../test/lab/linked-payload.ts'
import { until } from '../../test/lab/until.ts'
import { openPayload } from '../payload/payload.ts'
import { removeWorker } from './remove.ts'
import { testInNamespace } from './test/namespace.ts'
import { createNodeDirectory, prepareNamespace, removeNode, testLogger, testWorkerOptions } from './test/node.ts'
import { forever, isReady, shell, statusOf } from './test/pod.ts'
import { localPathClass } from './volume/local-path/provisioner.ts'
import { startWorker, type Worker, type WorkerOptions } from './worker.ts'

const log = testLogger()

/** Voters of one log in this process; the first has a state and an API over it. */
class Voters {
  readonly #network = new MemoryNetwork()
  #logs: MemberLog[] = []
  api!: LocalApi

  constructor(readonly directory: string) {}

  async start(started: string[]): Promise<void> {
    const open = (id: string) => openVoter(this.#network, id, join(this.directory, id), { logger: log, tickMs: 20 })
    const logs = await Promise.all(started.map(open))
    this.#logs.push(...logs)
    if (!started.includes('1')) for (const log of logs) await log.subscribe(0, async () => {})
    else await this.#openApi(logs)
  }

  async #openApi([first, ...others]: MemberLog[]): Promise<void> {
    for (const log of others) await log.subscribe(0, async () => {})
    const viewFile = join(this.directory, 'view.sqlite')
    const store = await ReplicatedStore.open({ log: first!, viewFile, clock: systemClock, logger: log })
    this.api = await startLocalApi({ store, clock: systemClock, log, peer: 'worker-1' })
  }

  get admin(): Client {
    return this.api.client('system:masters')
  }

  async close(): Promise<void> {
    await this.api.stop()
    await this.api.registry.store.close()
    await Promise.all(this.#logs.splice(0).map((log) => log.close()))
  }
}

/** Resolves with the pod once `holds` is true of it. */
async function podWhen(client: Client, name: string, holds: (pod: Pod) => boolean | undefined): Promise<Pod> {
  const resource = client.resource(pods, 'default')
  for await (const event of resource.watch({ resourceVersion: '0', fieldSelector: `metadata.name=${name}` })) {
    if (event.type !== 'BOOKMARK' && event.type !== 'DELETED' && holds(event.object)) return event.object
  }
  throw new Error('the watch has ended')
}

testInNamespace(
  'a server that starts before a majority keeps the pods that it does not know',
  import.meta.path,
  { fetch: () => makeImages(['busybox']) },
  () => {
    const directory = createNodeDirectory()
    let options: Omit<WorkerOptions, 'client'>
    let working: Promise<Worker> | undefined

    beforeAll(async () => {
      prepareNamespace()
      options = testWorkerOptions(
        directory,
        await openPayload({ directory: await linkPayload(join(directory, 'payload')), log }),
        log,
      )
    })

    const start = (api: LocalApi, logger = log): Promise<Worker> => {
      working = startWorker({ ...options, log: logger, client: api.client('system:node:worker-1') })
      return working
    }
    const stop = async () => {
      const worker = await working
      working = undefined
      await worker?.stop()
    }

    afterAll(async () => {
      await stop()
      await removeWorker(options)
      removeNode(directory)
    }, 120_000)

    test('a pod of the last moments before a crash outlives a lone start, with its files', async () => {
      const before = new Voters(join(directory, 'before'))
      await before.start(voterIds)
      for (const name of ['default', 'kube-node-lease'])
        await before.admin.resource(namespaces).create({ metadata: { name } })
      await before.admin.resource(storageclasses).create(localPathClass)
      // An orderly end: this much the node will know when it starts alone.
      await before.close()
      await before.start(voterIds)
      const worker = await start(before.api)
      await worker.importImages(makeImages(['busybox'])[0]!)
      // Nothing that comes now reaches this server's disk.
      const left = join(directory, 'after')
      const ofOthers = ['2', '3'].map((id) => join(before.directory, id))
      await cp(before.directory, left, { recursive: true, filter: (path) => !ofOthers.includes(path) })
      await before.admin.resource(pods, 'default').create({
        metadata: { name: 'keeps' },
        spec: {
          nodeName: 'worker-1',
          terminationGracePeriodSeconds: 1,
          volumes: [{ name: 'data', emptyDir: {} }],
          containers: [
            shell(`echo x >> /data/starts; ${forever}`, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
          ],
        },
      })
      const running = await podWhen(before.admin, 'keeps', isReady)
      await stop()

      // What a power cut of all three leaves.
      for (const other of ofOthers) await cp(other, join(left, basename(other)), { recursive: true })
      await before.close()
      const after = new Voters(left)
      await after.start(['1'])
      const resource = after.admin.resource(pods, 'default')
      expect((await resource.list({ resourceVersion: '0' })).items).toEqual([])
      const manifests = join(directory, 'manifests')
      await mkdir(manifests)
      const own = {
        volumes: [{ name: 'here', hostPath: { path: join(directory, 'own'), type: 'DirectoryOrCreate' } }],
        containers: [shell(`touch /here/runs; ${forever}`, { volumeMounts: [{ name: 'here', mountPath: '/here' }] })],
      }
      await Bun.write(join(manifests, 'own.json'), JSON.stringify({ metadata: { name: 'own' }, spec: own }))
      const looked = Promise.withResolvers<string>()
      const hear = (message: string) => {
        if (message.includes('without an API object')) looked.resolve(message)
      }
      const listening: Logger = { ...log, child: () => listening, info: hear, warn: hear }
      const starting = start(after.api, listening)
      expect(await looked.promise).toBe('pods without an API object are kept until a quorum confirms their deletion')
      await until('the pod of its own folder runs without a majority', () => existsSync(join(directory, 'own/runs')))
      await after.start(['2', '3'])
      const again = await starting
      const found = await podWhen(after.admin, 'keeps', isReady)
      expect(statusOf(found)?.containerID).toBe(statusOf(running)!.containerID!)
      const file = join(directory, 'worker/pods', found.metadata!.uid!, 'volumes/data/starts')
      expect(await Bun.file(file).text()).toBe('x\n')
      await podWhen(after.admin, 'own-worker-1', isReady)
      await rm(join(manifests, 'own.json'))
      await resource.delete('keeps')
      await until('the pod is gone', async () => again.status().pods === 0)
      await stop()
      await after.close()
    }, 200_000)
  },
)

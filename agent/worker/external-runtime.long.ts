import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdtempSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pods } from '../../api/schema/generated/resources.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { unpackContainerd2 } from '../../test/fixtures/containerd-2.ts'
import { makeImages } from '../../test/fixtures/images/make.ts'
import { cgroupDirectory, memoryLimitFile } from '../../test/lab/cgroups.ts'
import { openPayload } from '../payload/payload.ts'
import { Images } from './image/images.ts'
import { readHostCapabilities } from './runtime/host-capabilities.ts'
import { loadPauseImage, type OpenRuntime, openRuntime } from './runtime/open-runtime.ts'
import { shimsOf } from './runtime/orphaned-shims.ts'
import { testInNamespace } from './test/namespace.ts'
import {
  createNodeDirectory,
  prepareNamespace,
  removeFiles,
  TestNode,
  testLogger,
  testWorkerOptions,
} from './test/node.ts'
import { isReady, shell, statusOf } from './test/pod.ts'
import { startWorker } from './worker.ts'

testInNamespace(
  'a container runtime that is there already: containerd 2',
  import.meta.path,
  { fetch: () => [makeImages(['busybox', 'nginx']), unpackContainerd2()] },
  () => {
    const log = testLogger()
    const directory = createNodeDirectory()
    // The machine's own containerd, which knows nothing of this node.
    const outside = mkdtempSync('/tmp/skein-worker-outside-')
    const outsideState = `/run/${basename(outside)}`
    let runtime: OpenRuntime
    let node: TestNode

    beforeAll(async () => {
      prepareNamespace()
      const payload = await openPayload({ directory: join(directory, 'payload'), log })
      const { cniConfiguration } = testWorkerOptions(directory, payload, log)
      const programs = unpackContainerd2()
      const path = (name: string) =>
        ['bin', 'bin/containerd'].includes(name) ? join(programs, name) : payload.path(name)
      const options = { payload: { ...payload, path }, cniConfiguration, clock: systemClock, log }
      runtime = await openRuntime(options, join(outside, 'data'), outsideState, readHostCapabilities(outside))
      await loadPauseImage(runtime)
      const images = new Images(runtime.connection, runtime.registry, systemClock, log)
      for (const file of makeImages(['busybox', 'nginx-1'])) await images.importArchive(file)
      const runtimeEndpoint = `unix://${runtime.connection.socketPath}`
      node = await TestNode.start({ directory, images: [], runtimeEndpoint })
    })
    afterAll(async () => {
      await node.destroy()
      await runtime.close(true)
      for (const path of [outside, outsideState]) removeFiles(path)
    })

    test('pods run in it: probed, reached, read and entered as in the own one', async () => {
      expect(node.worker.status()).toMatchObject({ runtime: 'external', runtimePid: undefined })
      const pod = await node.createPod('web', {
        containers: [
          {
            name: 'main',
            image: 'skein.local/nginx:1',
            readinessProbe: { httpGet: { path: '/healthz', port: 80 } },
            resources: { limits: { memory: '64Mi' } },
          },
        ],
      })
      const { status } = await node.podWhen('web', isReady)
      expect(await (await fetch(`http://${status!.podIP}/`)).text()).toBe('nginx 1\n')
      expect(await node.exec(pod, 'main', ['wc', '-c'], Buffer.alloc(1 << 20))).toEqual({
        output: `${1 << 20}\n`,
        exitCode: 0,
      })
      expect(await node.logs(pod, 'main')).toContain('"GET / HTTP/1.1" 200')
      const limit = await node.exec(pod, 'main', ['cat', join(cgroupDirectory('memory'), memoryLimitFile)])
      expect(limit.output).toBe(`${64 << 20}\n`)
      const { containers } = await runtime.connection.runtime.listContainers({})
      expect(containers.map(({ id }) => `containerd://${id}`)).toEqual([statusOf({ status })!.containerID!])
    })

    test('it says its cgroup driver, and has images as volumes and strict groups', async () => {
      expect((await runtime.connection.runtime.version({})).runtimeVersion).toMatch(/^v?2\./)
      const asked = { runtimeEndpoint: runtime.connection.socketPath, cniConfiguration: '', clock: systemClock, log }
      const cgroupDriver = runtime.facts.cgroupDriver === 'systemd' ? 'cgroupfs' : 'systemd'
      const opened = await openRuntime(asked, outside, outsideState, { ...runtime.facts, cgroupDriver })
      await opened.close(false)
      expect(opened.facts.cgroupDriver).toBe(runtime.facts.cgroupDriver)
      const pod = await node.ended('strict', {
        securityContext: { supplementalGroupsPolicy: 'Strict', runAsUser: 5, runAsGroup: 6, supplementalGroups: [7] },
        volumes: [{ name: 'v', image: { reference: 'skein.local/busybox:1' } }],
        containers: [shell('id -G; ls /v/bin/busybox', { volumeMounts: [{ name: 'v', mountPath: '/v' }] })],
      })
      expect(await node.logs(pod, 'main')).toBe('6 7\n/v/bin/busybox\n')
      await node.remove('strict')
    })

    test('the end of the worker touches nothing in it, and the next one finds its pods', async () => {
      const before = statusOf(await node.podWhen('web', isReady))!.containerID
      await node.worker.stop()
      expect((await runtime.connection.runtime.version({})).runtimeName).toBe('containerd')
      await node.startWorker()
      const pod = await node.podWhen('web', isReady)
      expect(statusOf(pod)).toMatchObject({ containerID: before!, restartCount: 0 })
      expect((await node.exec(pod, 'main', ['true'])).exitCode).toBe(0)
    })

    test('it is ended from outside and started again: its containers and their pods stay', async () => {
      process.kill(runtime.containerd!.pid, 'SIGKILL')
      await node.createPod('later', { containers: [shell('sleep 3600')] })
      await node.podWhen('later', isReady)
      expect(statusOf(await node.podWhen('web', isReady))!.restartCount).toBe(0)
    })

    test('what it cannot do is said: archives, and a socket at which nobody answers', async () => {
      const [archive] = makeImages(['busybox']) as [string]
      const refusal = await node.worker.importImages(archive).catch((error: Error) => error.message)
      expect(refusal).toContain('use its own tools')
      const options = { ...testWorkerOptions(directory, node.payload, log), client: node.client }
      const failure = startWorker({ ...options, runtimeEndpoint: '/run/nobody.sock' })
      expect(await failure.catch((error: Error) => error.message)).toMatch(
        /^no container runtime responds at \/run\/nobody\.sock .*check --container-runtime-endpoint$/,
      )
    })

    test('its pods go with their objects', async () => {
      for (const name of ['web', 'later']) {
        await node.client.resource(pods, 'default').delete(name)
        await node.podGone(name)
      }
      expect((await runtime.connection.runtime.listPodSandbox({})).items).toEqual([])
      expect(shimsOf(runtime.connection.socketPath).size).toBe(0)
    })
  },
)

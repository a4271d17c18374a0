/** From the kubelet's pkg/kubelet/eviction, and its recovery after a restart. These scenes wait for periodic checks. */
import { isReady } from '../../../../agent/worker/test/pod.ts'
import type { PodSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { hasEnded } from '../facts.ts'
import type { Scenes } from '../play.ts'
import { box, httpProbe, idler, runs, sidecar } from '../scripts.ts'
import type { Scene } from '../stage.ts'

const fills = (path: string): string => `begin :; await go; head -c 3000000 /dev/zero > ${path}; idle`
const limited = (size: string) => ({ resources: { limits: { 'ephemeral-storage': size } } })

const isEvicted =
  (spec: PodSpec): Scene =>
  async (s) => {
    await s.create(spec)
    await s.until(runs(s))
    s.write('go')
    await s.observe((pod) => hasEnded(pod) && s.status()?.state?.terminated)
  }

export const evictionScenes: Scenes = {
  'an emptyDir exceeds its limit': isEvicted({
    volumes: [{ name: 'v', emptyDir: { sizeLimit: '1Mi' } }],
    containers: [box(fills('/v/big'), { volumeMounts: [{ name: 'v', mountPath: '/v' }] })],
  }),
  'a container exceeds its storage limit': isEvicted({ containers: [box(fills('/big'), limited('1Mi'))] }),
  'a sidecar exceeds its storage limit': isEvicted({
    initContainers: [sidecar(fills('/big'), limited('1Mi'))],
    containers: [box('begin :; idle', limited('100Mi'))],
  }),
  'a sidecar stays within its storage limit, which is above that of the main container': async (s) => {
    await s.create({ initContainers: [sidecar(fills('/big'), limited('100Mi'))], containers: [idler(limited('1Mi'))] })
    await s.until(runs(s))
    s.write('go')
    await Bun.sleep(45_000)
    await s.observe(() => true)
  },
}

/** Each of these restarts the agent, so it runs alone. */
export const nodeScenes: Scenes = {
  'a running container is removed from the runtime': async (s) => {
    await s.create({ containers: [idler()] })
    await s.until(runs(s))
    const { runtime } = s.node.connection
    const containerId = s.status()!.containerID!.replace('containerd://', '')
    await s.node.stopAgent()
    await runtime.removeContainer({ containerId })
    await s.node.restartAgent()
    await s.observe((pod) => isReady(pod) && s.said('main run 2') && !s.status()!.containerID!.endsWith(containerId))
  },
  'the agent restarts beside a ready pod': async (s) => {
    const server = s.serve(() => 200)
    const probes = { startupProbe: httpProbe(server), readinessProbe: httpProbe(server) }
    await s.create({ initContainers: [box('begin', { name: 'init' })], containers: [idler(probes)] })
    await s.until(runs(s))
    // The kubelet keeps the readiness only of containers that started over ten seconds before it.
    await Bun.sleep(12_000)
    await s.node.stopAgent()
    const [probed, versions] = [server.count(), s.history.get('pod')!.length]
    await s.node.restartAgent()
    await s.observe(() => server.count() > probed + 3)
    s.facts['stayed ready'] = `${s.history.get('pod')!.slice(versions).every(isReady)}`
  },
  'the node is short of memory': async (s) => {
    await s.create({ containers: [box('begin "exit 143"; idle')] })
    await s.until(runs(s))
    await s.node.restartAgent('99%')
    await s.observe((pod) => hasEnded(pod) && s.status()?.state?.terminated)
    // In some runs, the kubelet removes the container before it has read the exit code.
    delete s.facts.main
    await s.create({ containers: [idler()] }, 'late')
    await s.observe(hasEnded, 'late', 'late')
  },
}
